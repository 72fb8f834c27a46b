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
    .requiredOption('--init <file>', 'topics of the service; their records are its input')
    .addOption(
      explore
        .createOption('--guarantee <name>', 'what the service promises')
        .choices(['at-least-once', 'exactly-once'])
        .default('at-least-once'),
    )
    .option('--skip <faults>', 'kinds or names of faults to leave out, separated by commas')
    .option('--fault <name>', 'run only this fault (default: KAFKA_FAULT)')
    .option('--count <N>', 'number of brokers', '1')
    .option('--port <port>', 'port of the first broker, for a service with a fixed address (default: free ports)')
    .option('--verbose', 'show the output of the service')
    .option('--json', 'print the result as JSON')
    .addHelpText(
      'after',
      `
The command starts the service itself, not its tests. It finds the cluster in KAFKA_BOOTSTRAP_SERVERS, and an empty
directory for each run in KAFKA_STATE_DIR. Its output topics without faults are the expected result.
The service is stopped with SIGTERM or SIGKILL. If it exits by itself after a fault, it is started again.

Examples:
  kafka-lite-cluster explore --init kafka.yaml -- java -jar billing.jar
${exitCodesHelp({ 0: 'the service has survived all faults', 1: 'a bug was found, or the service fails without faults', 3: null, 4: null })}`,
    )
    .runs(async () => {
      if (words === undefined || words.length === 0 || explore.args.length !== words.length)
        throw new CliError('Name the service after --, as in: kafka-lite-cluster explore --init kafka.yaml -- ./billing', exitCodes.usage);
      const { runExplore } = await import('./explore-command.ts');
      return () => runExplore(words, explore.opts<ExploreFlags>());
    });
}
