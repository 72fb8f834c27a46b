import { exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

export const commandConfigHelp =
  "client settings in Kafka's format: security.protocol, login, certificates (default: KAFKA_LITE_COMMAND_CONFIG)";

/** The heading above the connection flags in the help. Only the main help lists these flags. */
export const connectionHeading = 'Flags for connecting, after the command:';

/** The flags of all commands that connect to a running cluster. */
export const connectionFlags = {
  '-b, --bootstrap-server <host:port,...>': 'brokers of the cluster (default: KAFKA_BOOTSTRAP_SERVERS, or localhost:8080)',
  '--command-config <file>': commandConfigHelp,
};

/** Adds {@link connectionFlags} and --json. */
export function addClusterOptions(command: Command): Command {
  for (const [flags, description] of Object.entries(connectionFlags))
    command.addOption(command.createOption(flags, description).helpGroup(connectionHeading));
  return command
    .option('--json', 'print one line of JSON, for scripts')
    .addHelpText('after', '\nTo connect to a cluster, add -b HOST:PORT or --command-config=FILE. See: kafka-lite-cluster --help');
}

/** The option of commands that call `confirmLoss`. */
export const yesOption = ['-y, --yes', 'do not ask for confirmation on a terminal'] as const;

export function examplesHelp(...examples: string[]): string {
  const lines = examples.map((example) => `  kafka-lite-cluster ${example}`);
  return `
Examples:
${lines.join('\n')}
${exitCodesHelp()}`;
}

/** Collects the values of an option that users may repeat, such as --config. */
export function collectValues(value: string, previous: string[] = []): string[] {
  return [...previous, value];
}
