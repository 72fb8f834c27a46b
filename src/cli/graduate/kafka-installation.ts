import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { pluralize } from '#notation';
import type { Disk } from '#platform';
import { CliError, UsageError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';

/** Apache Kafka 4 needs at least this version of Java. */
const minJavaVersion = 17;
const mebibyte = 1024 * 1024;
/** Memory that a JVM needs in addition to its heap. */
const jvmOverheadBytes = 200 * mebibyte;

/** An installed Apache Kafka, and the Java that runs it. */
export interface KafkaInstallation {
  /** Absolute path. */
  readonly directory: string;
  /** For example 4.3.1 */
  readonly version: string;
  readonly java: string;
  /** Options for the heap size, from KAFKA_HEAP_OPTS as in Kafka's scripts. */
  readonly heapOptions: readonly string[];
}

/** Finds Apache Kafka in the directory that --kafka names. @throws CliError if it is missing, or if Java is missing or too old */
export function findKafka(path: string, disk: Disk, environment: NodeJS.ProcessEnv): KafkaInstallation {
  const directory = resolve(path);
  const libraries = disk.stat(`${directory}/libs`)?.kind === 'directory' ? disk.list(`${directory}/libs`) : [];
  const version = libraries.map((name) => /^kafka_[\d.]+-(\d+\.\d+\.\d+)\.jar$/.exec(name)?.[1]).find((found) => found !== undefined);
  if (version === undefined)
    throw new UsageError('--kafka', path, 'this directory does not contain Apache Kafka 4', 'Use the directory that contains bin and libs');
  const java = environment['JAVA_HOME'] ? `${environment['JAVA_HOME']}/bin/java` : 'java';
  checkJavaVersion(java);
  const heapOptions = (environment['KAFKA_HEAP_OPTS'] ?? '-Xmx1G -Xms1G').split(/\s+/).filter((option) => option !== '');
  return { directory, version, java, heapOptions };
}

function checkJavaVersion(java: string): void {
  const { error, stderr, stdout } = spawnSync(java, ['-version'], { encoding: 'utf8' });
  if (error !== undefined)
    throw new CliError(
      `Apache Kafka needs Java ${minJavaVersion} or later, but ${java} cannot be started (${(error as NodeJS.ErrnoException).code}). Install Java, or set JAVA_HOME.`,
      exitCodes.usage,
      { cause: error },
    );
  const version = parseJavaVersion(`${stderr}${stdout}`);
  if (version !== undefined && version < minJavaVersion)
    throw new CliError(
      `Apache Kafka needs Java ${minJavaVersion} or later, but ${java} is Java ${version}. Set JAVA_HOME to a newer one.`,
      exitCodes.usage,
    );
}

/** Parses the output of `java -version`. Until Java 8, versions started with 1, as in 1.8.0. */
function parseJavaVersion(output: string): number | undefined {
  const [, first, second] = /version "(\d+)(?:\.(\d+))?/.exec(output) ?? [];
  return first === undefined ? undefined : Number(first === '1' ? second : first);
}

/** @throws CliError if the heaps of all brokers do not fit into the free memory of this machine */
export function checkMemory({ heapOptions }: Pick<KafkaInstallation, 'heapOptions'>, brokers: number, availableBytes: number): void {
  const heapBytes = maxHeapBytes(heapOptions);
  if (heapBytes === undefined || brokers * (heapBytes + jvmOverheadBytes) <= availableBytes) return;
  const format = (bytes: number) => `${Math.floor(bytes / mebibyte)} MiB`;
  throw new CliError(
    `Not enough free memory: ${format(availableBytes)} for ${pluralize(brokers, 'broker')} with a heap of ${format(heapBytes)} each. Set a smaller heap, for example KAFKA_HEAP_OPTS=-Xmx512m.`,
    exitCodes.usage,
  );
}

function maxHeapBytes(options: readonly string[]): number | undefined {
  const units = { k: 1024, m: mebibyte, g: 1024 * mebibyte } as const;
  const [, size, unit] = options.map((option) => /^-Xmx(\d+)([kmg])$/i.exec(option)).findLast((match) => match !== null) ?? [];
  return size === undefined ? undefined : Number(size) * units[unit!.toLowerCase() as keyof typeof units];
}
