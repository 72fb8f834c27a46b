/** A built file of the web console. All of them are text. */
export interface ConsoleFile {
  readonly type: string;
  readonly text: string;
}

/** The built files of the web console, by their path below `/console/`. */
export type ConsoleFiles = Readonly<Record<string, ConsoleFile>>;

/**
 * Loads the files of the web console. In the published package, the bundle contains them. When run from the sources, this function builds
 * them, which takes about a second after a change.
 */
export async function loadConsoleFiles(): Promise<ConsoleFiles> {
  // Compute the path at run time. With a literal path, the compiler would write type declarations for packaging/ too.
  const builder = new URL('../../../../packaging/build-console.ts', import.meta.url).href;
  const { buildConsole } = (await import(builder)) as { buildConsole(): Promise<{ files: ConsoleFiles }> };
  return (await buildConsole()).files;
}
