import { addClusterOptions, examplesHelp, yesOption } from '../common/command-help.ts';
import type { Command } from '../parser.ts';

/** Adds the `config` commands. */
export function addConfigCommands(program: Command): void {
  const config = program.command('config').description('show and change settings of topics, brokers and groups of a running cluster');
  config.addHelpText(
    'after',
    examplesHelp('config describe topic orders', 'config set topic orders retention.ms=7d', 'config unset broker 1 log.retention.ms'),
  );
  addClusterOptions(config.command('describe <kind> <name> [setting...]').description('show the settings of a topic, a broker or a group'))
    .option('--all', 'include defaults')
    .addHelpText('after', examplesHelp('config describe topic orders', 'config describe broker 1 --all', 'config describe broker default'))
    .runs(async () => (await import('./config.ts')).configDescribe);
  addClusterOptions(config.command('set <kind> <name> <setting=value...>').description('change settings atomically'))
    .option('--dry-run', 'validate only, change nothing')
    .option(...yesOption)
    .addHelpText('after', examplesHelp('config set topic orders retention.ms=7d retention.bytes=1GiB'))
    .runs(async () => (await import('./config.ts')).configSet);
  addClusterOptions(config.command('unset <kind> <name> <setting...>').description('remove settings, so that the defaults apply again'))
    .option('--dry-run', 'validate only, change nothing')
    .option(...yesOption)
    .addHelpText('after', examplesHelp('config unset topic orders retention.ms'))
    .runs(async () => (await import('./config.ts')).configUnset);
}
