import { collectValues, commandConfigHelp } from '../common/command-help.ts';
import { addLogLevelFlag } from '../common/log-level-flag.ts';
import { exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

/** Adds the `gateway` command. */
export function addGatewayCommand(program: Command): void {
  const gateway = program
    .command('gateway')
    .description('serve the HTTP API in front of any Kafka cluster')
    .option('-b, --bootstrap-servers <host:port,...>', 'brokers of the cluster (default: KAFKA_BOOTSTRAP_SERVERS)')
    .option('--port <port>', 'port for HTTP; 0 chooses a free port', '8080')
    .option('--listen <host>', 'address to listen on (default: loopback only; repeatable)', collectValues)
    .option(
      '--insecure',
      'let everyone who can reach the port use the cluster without a login, as the user in --command-config if it has one',
    )
    .option('--command-config <file>', commandConfigHelp)
    .option(
      '--config <name=value>',
      'setting of the HTTP server: cluster.name, http.*, schema.registry.* or ssl.* (repeatable)',
      collectValues,
    );
  addLogLevelFlag(gateway, 'info')
    .option('--json', 'print one line of JSON when the gateway is running, for scripts')
    .addOption(gateway.createOption('--bootstrap-server <host:port,...>').hideHelp())
    .addHelpText(
      'after',
      `
HTTP clients log in with the users, passwords and tokens of the cluster. Clients without a login get the login in
--command-config only with --insecure. They never get a login from environment variables.

Examples:
  kafka-lite-cluster gateway --bootstrap-servers=kafka:9092
  kafka-lite-cluster gateway --bootstrap-servers=kafka:9093 --command-config=client.properties --port=8081
  kafka-lite-cluster gateway --bootstrap-servers=kafka:9092 --listen=0.0.0.0 --insecure --config http.allowed.hosts=kafka-http.example.org
${exitCodesHelp({ 0: 'clean shutdown (Ctrl-C, SIGTERM)', 3: null, 4: null, 130: 'interrupted twice', 143: 'terminated twice' })}`,
    )
    .runs(async () => (await import('./run-gateway.ts')).runGateway);
}
