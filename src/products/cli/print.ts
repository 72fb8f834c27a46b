import { styleText } from 'node:util';
import { escapeControlCharacters, escapeTerminalSequences } from '#util';
import { nameTypedCommand } from './own-command.ts';

/**
 * Prints the result of a command on stdout. Names and messages from a cluster are untrusted, so control characters are escaped, except for line
 * breaks and tabs. Commands print records with `ByteSink`, which keeps their bytes if stdout is not a terminal.
 */
export function print(text: string): void {
  process.stdout.write(escapeTerminalSequences(text));
}

/**
 * Prints a value as one line of JSON. Escapes every character that is not printable ASCII. Otherwise, {@link print} would add its own
 * escapes, which are not valid JSON.
 */
export function printJson(value: unknown): void {
  print(`${JSON.stringify(value).replaceAll(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)}\n`);
}

/** Prints an explanation on stdout. Commands in the text use the program name that the user typed, so that they can be pasted. */
export function printExplanation(text: string): void {
  print(nameTypedCommand(text));
}

/** Prints text on stdout, in colour if stdout is a terminal that supports it. */
export function printColoured(colour: 'green' | 'yellow' | 'red', text: string): void {
  process.stdout.write(styleText(colour, escapeControlCharacters(text), { stream: process.stdout }));
}

/** Prints a line on stderr. Commands print only their results on stdout, and all other messages with this function. */
export function printNotice(line: string): void {
  process.stderr.write(`${escapeControlCharacters(nameTypedCommand(line))}\n`);
}

/** Prints text of several lines on stderr, for example a usage error with a hint. */
export function printNotices(text: string): void {
  process.stderr.write(escapeTerminalSequences(nameTypedCommand(text)));
}
