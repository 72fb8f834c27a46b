import { exitCodesHelp } from '../exit-codes.ts';
import { Command } from '../parser.ts';
import { addBrokerOptions } from './flags.ts';
import type { BrokerFlags } from './options.ts';

/** Parses the arguments with which `up` starts a broker, without running the command. */
export function parseBrokerFlags(args: readonly string[]): BrokerFlags {
  const program = new Command(undefined, () => {});
  addBrokerCommand(program);
  const broker = program.commands[0]!;
  broker.parseOptions([...args]);
  return broker.opts();
}

/** Adds the `broker` command. */
export function addBrokerCommand(program: Command): void {
  const broker = addBrokerOptions(
    program
      .command('broker')
      .description('start one broker; with --peers it forms or joins a cluster')
      .option('--id <number>', 'id of this broker, unique in the cluster')
      .option('--port <port>', 'port for Kafka clients, HTTP and the other brokers')
      .option('--peers <host:port,...>', 'the other brokers (default: none, for a single-broker cluster)')
      .option('--data <dir>', 'data directory (default: ./kafka-lite-data/<id>)'),
    {
      advertise: [
        '--advertise <host[:port]>',
        'address that clients and other brokers connect to (default for clients: the address that they connected to; default for brokers: the first --listen address, or localhost)',
      ],
      config: 'Kafka broker setting',
      logLevel: 'info',
    },
  )
    .option('--join [file]', 'join a secure cluster with the output of `join-token`, from this file, KAFKA_LITE_JOIN or a prompt')
    .option('--json', 'print one line of JSON when the broker is running, for scripts');
  broker
    .addOption(broker.createOption('--supervised').hideHelp())
    .addHelpText(
      'after',
      `
Prints "Broker <ID> running on :<port>" on stdout when the broker can serve requests, or after 1.5 s if it cannot reach the other
brokers. If it is still joining them, it waits up to 10 s more. With --init, it prints the line only when the file is applied.
Logs go to stderr.
SIGINT (Ctrl-C) or SIGTERM shuts the broker down cleanly. A second signal stops it immediately.

Examples, one per terminal, in any order:
  kafka-lite-cluster broker --id=1 --port=8080 --peers=localhost:8081,localhost:8082
  kafka-lite-cluster broker --id=2 --port=8081 --peers=localhost:8080,localhost:8082
  kafka-lite-cluster broker --id=3 --port=8082 --peers=localhost:8080,localhost:8081
${exitCodesHelp({ 0: 'clean shutdown (Ctrl-C, SIGTERM)', 3: null, 4: null, 130: 'interrupted twice', 143: 'terminated twice' })}`,
    )
    .runs(async () => (await import('./start.ts')).startBrokerCommand);
}
