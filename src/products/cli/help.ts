/** The layout of --help. */
import { type Command, Help, type HelpConfiguration } from 'commander';
import { findStableNames, stableNames } from '#stability';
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
  formatHelp,
  formatItemList: (heading, items, helper) => (heading === connectionHeading ? [] : Help.prototype.formatItemList(heading, items, helper)),
};

/** Returns the words that follow the name of the program, such as `topic create`. */
export const wordsOf = (command: Command): string => (command.parent ? `${wordsOf(command.parent)} ${command.name()}`.trim() : '');

/** Whether the list of stable names has a command, or one of its subcommands. */
export function isStableCommand(command: Command): boolean {
  return findStableNames(stableNames.commands, wordsOf(command)) !== undefined || command.commands.some(isStableCommand);
}

/** Whether the list of stable names has a flag of a stable command. @param flag the long form */
export function isStableFlag(command: Command, flag = ''): boolean {
  return [...stableNames.sharedFlags.split(' '), ...(findStableNames(stableNames.commands, wordsOf(command)) ?? [])].includes(flag);
}

/** Says that a command is experimental. For a stable command, puts a star in the margin of its experimental subcommands and flags. */
function formatHelp(command: Command, helper: Help): string {
  const text = Help.prototype.formatHelp.call(helper, command, helper);
  if (!isStableCommand(command)) return `${text}\nThis command is experimental. Any version may change it.\n`;
  const commands = command.commands.filter((each) => !isStableCommand(each)).map((each) => helper.subcommandTerm(each));
  const flags = command.options.filter(({ long }) => !isStableFlag(command, long)).map(({ flags }) => flags);
  const marked = [...commands, ...flags].reduce((all, term) => all.replace(`\n  ${term}  `, `\n* ${term}  `), text);
  return marked === text ? text : `${marked}\n* Experimental. Any version may change it.\n`;
}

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
