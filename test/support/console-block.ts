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
