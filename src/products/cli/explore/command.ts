import { CliError } from '../cli-error.ts';
import { exitCodes, exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';
import type { ExploreFlags } from './explore-command.ts';

/** Adds `explore`. @param words the command after `--`; undefined without `--` */
export function addExploreCommand(program: Command, words: readonly string[] | undefined): void {
  const explore = program.command('explore [command...]');
  explore
    .description('find the bugs of a service: run it once for each fault that Kafka may cause')
    .usage('--init FILE [options] -- COMMAND')
    .option('--init <file>', 'topics of the service; their records are its input')
    .option('--input <command>', 'shell command that gives the service input, such as curl --fail; runs before the records')
    .option('--database <address>', 'host:port or URL of its database server, to make it fail')
    .option('--reset <command>', 'shell command that resets the database before each run')
    .option('--dump <command>', 'shell command that prints the rows to compare, one per line')
    .option('--ignore <names>', 'output topics or fields that may differ, such as value.attempts, separated by commas')
    .addOption(
      explore
        .createOption('--guarantee <name>', 'what the service promises')
        .choices(['at-least-once', 'exactly-once'])
        .default('at-least-once'),
    )
    .option('--skip <faults>', 'kinds or names of faults to leave out, separated by commas')
    .option('--include <kinds>', 'also try second-instance or unparsable-record, separated by commas')
    .option('--fault <name>', 'run only this fault (default: KAFKA_FAULT)')
    .option('--timeout <duration>', 'how long results may take after a fault (default: 12s, or up to 1m with a database)')
    .option('--start-timeout <duration>', 'how long the service may take to start', '10m')
    .option('--count <N>', 'number of brokers', '1')
    .option('--port <port>', 'port of the first broker, for a service with a fixed address (default: free ports)')
    .option('--verbose', 'show the output of the service')
    .option('--json', 'print the result as JSON')
    .addHelpText(
      'after',
      `
The command starts the service itself, not its tests. It finds the cluster in KAFKA_BOOTSTRAP_SERVERS, and an empty
directory for each run in KAFKA_STATE_DIR. Its output topics and the dump without faults are the expected result.
With --database, the service must connect to DATABASE_URL, or to DATABASE_HOST and DATABASE_PORT. They name a proxy.
A second instance has KAFKA_INSTANCE=2, for example to choose another HTTP port.
The service is stopped with SIGTERM or SIGKILL. If it exits by itself after a fault, it is started again.

Examples:
  kafka-lite-cluster explore --init kafka.yaml -- java -jar billing.jar
  kafka-lite-cluster explore --init kafka.yaml --database postgres://app@localhost:5432/shop \\
    --reset 'psql $DATABASE_URL -f reset.sql' --dump 'psql $DATABASE_URL -Atc "select name, cents from accounts"' -- ./wallet
${exitCodesHelp({ 0: 'the service has passed with all faults that were judged', 1: 'a bug was found, or no fault could be judged', 3: null, 4: null })}`,
    )
    .runs(async () => {
      if (words === undefined || words.length === 0 || explore.args.length !== words.length)
        throw new CliError('Name the service after --, as in: kafka-lite-cluster explore --init kafka.yaml -- ./billing', exitCodes.usage);
      const { init, input } = explore.opts<ExploreFlags>();
      if (init === undefined && input === undefined)
        throw new CliError('The service needs input. Add --init with records, or --input with a command.', exitCodes.usage);
      const { runExplore } = await import('./explore-command.ts');
      return () => runExplore(words, explore.opts<ExploreFlags>());
    });
}
