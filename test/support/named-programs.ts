import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..', '..');

/** A program that `npm run campaign NAME` or `npm run benchmark NAME` starts. */
export interface NamedProgram {
  /** One line for the list of names. */
  readonly summary: string;
  /** The file that Node runs, relative to the repository, and its first arguments. */
  readonly command: readonly [file: string, ...args: string[]];
}

export type NamedPrograms = Readonly<Record<string, NamedProgram>>;

/**
 * Replaces this process with the program that the first argument names, and passes the other arguments on. Ctrl-C and the exit code
 * therefore need no forwarding. Lists the programs if there is no name. Exits with 2 if the name is unknown.
 * @param script the npm script, such as `campaign`
 */
export function runNamedProgram(script: string, programs: NamedPrograms): void {
  const [name = '--help', ...args] = process.argv.slice(2);
  if (name === '--help') {
    console.log(formatUsage(script, programs));
    return;
  }
  if (!Object.hasOwn(programs, name)) {
    console.error(`There is no ${script} "${name}".\n\n${formatUsage(script, programs)}`);
    process.exitCode = 2;
    return;
  }
  const [file, ...firstArgs] = programs[name]!.command;
  // kafkajs sets timers with negative delays.
  const nodeArgs = ['--disable-warning=TimeoutNegativeWarning', join(root, file), ...firstArgs, ...args];
  if (process.platform === 'win32') process.exitCode = spawnSync(process.execPath, nodeArgs, { stdio: 'inherit' }).status ?? 1;
  else process.execve!(process.execPath, [process.execPath, ...nodeArgs], process.env);
}

function formatUsage(script: string, programs: NamedPrograms): string {
  const width = Math.max(...Object.keys(programs).map((name) => name.length));
  const lines = Object.entries(programs).map(([name, { summary }]) => `  ${name.padEnd(width)}  ${summary}`);
  return [`usage: npm run ${script} NAME -- [ARGUMENTS]`, '', ...lines].join('\n');
}
