/** The command that starts this program again: the single executable itself, or Node with the current script. */
export function ownCommand(): [command: string, ...args: string[]] {
  // The module `node:sea` is undefined in Bun and Deno.
  return process.getBuiltinModule('node:sea')?.isSea() ? [process.execPath] : [process.execPath, ...process.execArgv, process.argv[1]!];
}
