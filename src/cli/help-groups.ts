import type { Command } from 'commander';

/** The commands by task, in the order of --help. */
const commandsByHeading: Readonly<Record<string, readonly string[]>> = {
  'Start a cluster:': ['up', 'broker', 'gateway', 'test-cluster'],
  'Write and read records:': ['produce', 'consume', 'tail', 'producer', 'consumer'],
  'Manage topics, groups and schemas:': ['topic', 'group', 'transaction', 'schema', 'config'],
  'Control access:': ['user', 'acl', 'quota', 'join-token'],
  'Operate a cluster:': ['doctor', 'cluster', 'quorum'],
  'Back up and restore:': ['backup', 'restore'],
  'Move to and from Apache Kafka:': ['graduate', 'adopt'],
};

/** The heading of the commands that the table does not list. */
export const otherCommandsHeading = 'Other commands:';

/** Sorts the commands of the program under the headings of --help. */
export function groupCommands(program: Command): void {
  for (const [heading, names] of Object.entries(commandsByHeading))
    for (const command of program.commands) if (names.includes(command.name())) command.helpGroup(heading);
  const order = Object.values(commandsByHeading).flat();
  const rankOf = (command: Command) => (order.includes(command.name()) ? order.indexOf(command.name()) : order.length);
  // Commander lists headings and commands in the order of this array.
  (program.commands as Command[]).sort((a, b) => rankOf(a) - rankOf(b));
}
