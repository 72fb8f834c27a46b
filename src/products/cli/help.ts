/** The layout of --help. */
import { type Command, Help, type HelpConfiguration } from 'commander';
import { connectionFlags, connectionHeading } from './common/command-help.ts';
import { exitCodesHelp } from './exit-codes.ts';

/**
 * The commands under each heading of --help, in display order. List hidden commands too, because an unlisted command would move its heading
 * to the top.
 */
const commandsByHeading: Readonly<Record<string, readonly string[]>> = {
  'Start here:': ['up', 'down', 'topic', 'produce', 'consume', 'group', 'doctor'],
  'Work with records and schemas:': ['tail', 'schema', 'transaction', 'explore'],
  'Operate a cluster:': ['broker', 'config', 'cluster', 'quorum', 'backup', 'restore', 'gateway'],
  'Control access:': ['user', 'acl', 'quota', 'join-token'],
  'Move to and from Apache Kafka:': ['graduate', 'adopt'],
  'Other commands:': ['completion', 'test-cluster'],
  'Interactive clients:': ['producer', 'consumer'],
};
const commandOrder = Object.values(commandsByHeading).flat();

/**
 * Omits the connection flags from the help of each command. The flags are not marked as hidden, so that completion and the suggestions for
 * typos still know them.
 */
export const helpConfiguration: HelpConfiguration = {
  showGlobalOptions: true,
  formatItemList: (heading, items, helper) => (heading === connectionHeading ? [] : Help.prototype.formatItemList(heading, items, helper)),
};

/** Sorts the commands in the main help under their headings. Adds the connection flags and some examples to that help. */
export function addMainHelp(program: Command): void {
  for (const [heading, names] of Object.entries(commandsByHeading))
    for (const command of program.commands) if (names.includes(command.name())) command.helpGroup(heading);
  // Commander lists headings and commands in the order of this array.
  (program.commands as Command[]).sort((a, b) => commandOrder.indexOf(a.name()) - commandOrder.indexOf(b.name()));
  const flags = Object.entries(connectionFlags).map(([names, description]) => `  ${names}\n      ${description}`);
  program.addHelpText(
    'after',
    `
${connectionHeading}
${flags.join('\n')}

Examples:
  kafka-lite-cluster up
  kafka-lite-cluster topic create orders --partitions=3
  echo paid | kafka-lite-cluster produce orders
  kafka-lite-cluster consume orders
  kafka-lite-cluster topic list --bootstrap-server=localhost:9092
${exitCodesHelp()}`,
  );
}
