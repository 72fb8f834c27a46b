import { join } from 'node:path';
import { thirdParty } from './installed.ts';

/** A program that uses a third-party client. `before` are the arguments that precede those of the test. */
export interface Program {
  readonly client: string;
  readonly command: string;
  readonly before: readonly string[];
}

/** JVM options for a small program that must start quickly. */
export const javaOptions = ['-Xmx192m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Dorg.slf4j.simpleLogger.defaultLogLevel=error'];

/** Undefined if a dependency is not installed. */
type MaybeProgram = Program | undefined;

/** Returns a program from test/compatibility/clients/python/. */
export function pythonProgram(client: string, script: string, ...before: readonly string[]): MaybeProgram {
  if (thirdParty.python === undefined) return undefined;
  return { client, command: thirdParty.python, before: [join(import.meta.dirname, 'python', script), ...before] };
}

/** Returns a program from test/compatibility/clients/java/. */
export function javaProgram(client: string, mainClass: string, ...before: readonly string[]): MaybeProgram {
  const { kafkaTools, javaPrograms } = thirdParty;
  if (kafkaTools === undefined || javaPrograms === undefined) return undefined;
  return { client, command: 'java', before: [...javaOptions, '-cp', `${javaPrograms}:${kafkaTools}/*`, mainClass, ...before] };
}

/** Returns a program that is built from test/compatibility/clients/go/. */
export function goProgram(
  client: string,
  binary:
    | 'franz'
    | 'franzTransactions'
    | 'franzLogin'
    | 'franzRegistry'
    | 'franzRelay'
    | 'goPlain'
    | 'kafkaGo'
    | 'sarama'
    | 'saramaLogin'
    | 'saramaPlain',
  ...before: readonly string[]
): MaybeProgram {
  const command = thirdParty[binary];
  return command === undefined ? undefined : { client, command, before };
}

/** Returns a program from test/compatibility/clients/node/. */
export function nodeProgram(client: string, script: string, ...before: readonly string[]): MaybeProgram {
  return { client, command: process.execPath, before: [join(import.meta.dirname, 'node', script), ...before] };
}

/** Removes the programs that are not installed. */
export function onlyInstalled(programs: readonly MaybeProgram[]): Program[] {
  return programs.filter((program) => program !== undefined);
}
