import { addBrokerOptions } from '../broker/flags.ts';
import { CliError } from '../cli-error.ts';
import { exitCodes, exitCodesHelp } from '../exit-codes.ts';
import { formatCommand } from '../own-command.ts';
import type { Command } from '../parser.ts';
import type { UpFlags } from './up-options.ts';

/** Adds `up` and `down`. @param words the command after `--`; undefined without `--` */
export function addUpCommand(program: Command, words: readonly string[] | undefined): void {
  const up = program.command('up [command...]');
  addBrokerOptions(
    up
      .description('start a cluster of several brokers on this machine, or run a command with a temporary cluster')
      .option('--count <N>', 'number of brokers', '3')
      .option('--port <port>', 'port of the first broker; the others use the next ones (0: choose free ports)', '8080')
      .option('--data <dir>', 'data directory; each broker has a subdirectory named after its id (default: ./kafka-lite-data)'),
    {
      advertise: [
        '--advertise <host>',
        'host that clients connect to, with the port of each broker (default: the host that each client connected to)',
      ],
      config: 'Kafka broker setting for all brokers',
      logLevel: 'warn',
    },
  )
    .option('--control-port <port>', 'with --memory: port on which tests inject faults, advance the clock and reset (default: a free one)')
    .option('--detach', 'run in the background: return when the cluster is ready, and stop it with down')
    .option('--timeout <duration>', 'with --detach: fail if the cluster is not ready after this time', '2m')
    .option('--json', 'print one line of JSON when ready, for scripts')
    .addHelpText(
      'after',
      `
Ctrl-C shuts down all brokers cleanly. A second Ctrl-C kills them. A broker that crashes is restarted.

up --detach logs to up.log in the data directory, even with --memory. If the cluster already runs with the same flags, it succeeds.

up -- COMMAND starts a cluster, runs the command with the addresses in KAFKA_BROKERS, KAFKA_BOOTSTRAP_SERVERS, KAFKA_REST_URL and
SCHEMA_REGISTRY_URL, stops the cluster and returns the command's exit code. It uses free ports unless --port is given, and deletes the
data unless --data is given. With --memory, KAFKA_LITE_CONTROL_URL has the URL of the control port.

Examples:
  kafka-lite-cluster up                                 three brokers on 8080, 8081, 8082; data in ./kafka-lite-data
  kafka-lite-cluster up --count=1 --port=9092 --memory  one broker for tests, in memory
  kafka-lite-cluster up --data=/var/lib/kafka-lite --config log.retention.ms=86400000
  kafka-lite-cluster up --detach                        in the background, until kafka-lite-cluster down
  kafka-lite-cluster up --count=1 -- npm test           a temporary cluster for the tests
${exitCodesHelp({
  0: 'clean shutdown (Ctrl-C, SIGTERM, down); --detach: the cluster is ready',
  3: null,
  4: '--detach: not ready within --timeout',
  126: 'up -- COMMAND: the command is not executable',
  127: 'up -- COMMAND: the command does not exist',
  130: 'interrupted twice, or --detach, or up -- COMMAND before the command ran',
  143: 'terminated twice, or --detach, or up -- COMMAND before the command ran',
  N: 'up -- COMMAND: the exit code of the command, or 128 plus the number of the signal that killed it',
})}`,
    )
    .runs(async () => {
      const { args } = up;
      const flags = up.opts<UpFlags & { timeout: string }>();
      if (args.length !== (words?.length ?? 0))
        throw new CliError(
          `up takes no arguments. To run a command with the cluster: ${formatCommand(['up', ...up.typedFlags(), '--', ...args])} (in PowerShell, write "--" with the quotes)`,
          exitCodes.usage,
        );
      if (flags.detach ? words !== undefined : up.getOptionValueSource('timeout') !== 'default')
        throw new CliError(flags.detach ? '--detach cannot be combined with -- COMMAND.' : '--timeout needs --detach.', exitCodes.usage);
      if (words === undefined) {
        const isDetached = process.env['KAFKA_LITE_DETACHED'] !== undefined;
        delete process.env['KAFKA_LITE_DETACHED'];
        if (flags.detach && !isDetached) return async () => (await import('./detach.ts')).runDetach(flags);
        return async () => (await import('./up-command.ts')).runUp(flags, isDetached);
      }
      if (words.length === 0) throw new CliError('A command is missing after --, for example: up -- npm test', exitCodes.usage);
      const { runUpWithCommand } = await import('./up-with-command.ts');
      return () => runUpWithCommand(words, flags, up.getOptionValueSource('port') !== 'default');
    });
  program
    .command('down')
    .description('stop the cluster that up has started, and keep its data')
    .option('--data <dir>', 'data directory of that cluster (default: ./kafka-lite-data)')
    .option('--timeout <duration>', 'fail if the cluster has not stopped after this time', '1m')
    .addHelpText(
      'after',
      `
Examples:
  kafka-lite-cluster down
${exitCodesHelp({ 0: 'the cluster has stopped, or was not running', 3: null, 4: 'not stopped within --timeout' })}`,
    )
    .runs(async () => (await import('./detach.ts')).runDown);
}
