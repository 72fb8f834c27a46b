import { runSuccessfully } from '../test/support/processes.ts';

/**
 * Writes the data of earlier runs from the page cache to the disk. Apache Kafka does not fsync its records. The operating system would
 * write them during the next run, and slow down the other program.
 */
export async function flushPageCache(): Promise<void> {
  if (process.platform !== 'win32') await runSuccessfully('sync', [], { timeoutMs: 600_000 });
}
