import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { MetricsPage } from '../../support/metrics-page.ts';
import { run } from '../../support/processes.ts';
import type { SecureCluster } from '../../support/secure-cluster.ts';
import type { Values } from './levels.ts';

/** Reads the resources that a broker uses. Sizes are in MiB. */
export async function measureBroker(cluster: SecureCluster, id: number): Promise<Values> {
  const page = new MetricsPage(await cluster.https(id, '/metrics', { signal: AbortSignal.timeout(30_000) }));
  const megabytesOf = (name: string) => page.value(name) / 2 ** 20;
  return {
    resident: megabytesOf('process_resident_memory_bytes'),
    'heap used': megabytesOf('nodejs_heap_size_used_bytes'),
    'heap total': megabytesOf('nodejs_heap_size_total_bytes'),
    buffers: megabytesOf('nodejs_external_memory_bytes'),
    descriptors: page.value('process_open_fds'),
    // count-timers.ts writes this file.
    timers: Number(readFileSync(join(cluster.directory, `timers-${cluster.brokers.get(id)!.process.pid}`), 'utf8')),
    disk: await megabytesIn(cluster.dataDirectoryOf(id)),
  };
}

/** The disk space of a directory in MiB. */
export async function megabytesIn(directory: string): Promise<number> {
  // Ignore the exit code, because du fails if a broker deletes a file meanwhile.
  const { stdout } = await run('du', ['-sk', directory]);
  return Number.parseInt(stdout, 10) / 1024;
}
