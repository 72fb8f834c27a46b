import { expect } from 'vitest';

/** A command in a `console` block of a documentation page, with its documented output. */
export interface DocumentedCommand {
  readonly command: string;
  readonly prints: string;
}

/** Parses a `console` block: each line that starts with `$ ` is a command, and the lines after it are its output. */
export function parseConsoleBlock(code: string): DocumentedCommand[] {
  return code
    .split(/^\$ /m)
    .slice(1)
    .map((part) => {
      const [command, ...lines] = part.trimEnd().split('\n');
      return { command: command!, prints: lines.map((line) => `${line}\n`).join('') };
    });
}

/** Applies a command `export NAME=VALUE` to the variables of a simulated terminal. @returns false for any other command */
export function applyExport(command: string, variables: Record<string, string>): boolean {
  const [, name, value] = /^export (\w+)=(\S*)$/.exec(command) ?? [];
  if (name === undefined) return false;
  variables[name] = value!;
  return true;
}

/** Values that differ between runs: times, ages, sizes, numbers of restore points, and ids. A page shows real ones. */
const varyingValues =
  /\d{4}-\d\d-\d\dT[\d:.]+Z|\b\d{13}\b|[\d.]+ m?s old|\b[1-9][\d.]* (?:B|[KM]iB)\b|\bpoint \d+|(?<=["=])[\w-]{22}(?:(?=")|:\d+)/g;

/** True if a command's output is what the page shows for it. `...` stands for any text, and on its own line for any number of lines. */
export function isShownOutput(output: string, shown: string): boolean {
  const normalize = (text: string) =>
    text
      .replaceAll(varyingValues, 'VALUE')
      .replaceAll(/ {2,}/g, '  ')
      .replace(/(?<=[^\n])$/, '\n');
  const parts = normalize(shown).split(/^\.\.\.\n|\.\.\./m);
  return new RegExp(`^${parts.map((part) => part.replaceAll(/[^\w\s]/g, '\\$&')).join('.*')}$`, 's').test(normalize(output));
}

/**
 * Runs each command of a `console` block, and expects the output that the page shows.
 * @param run runs a command, expects it to succeed, and returns what a terminal would show
 */
export async function runConsoleBlock(code: string, run: (command: string) => Promise<string>): Promise<void> {
  for (const { command, prints } of parseConsoleBlock(code)) {
    const output = await run(command);
    if (!isShownOutput(output, prints)) expect(output, command).toBe(prints);
  }
}
