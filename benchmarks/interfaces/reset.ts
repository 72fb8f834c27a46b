import { freshBundle } from '../program.ts';
import { medianOf } from '../statistics.ts';
import { measureInTurns, type Size } from './bench.ts';
import type { Round } from './results.ts';

/** The CPU time of `reset()` after a test that wrote one record, with many declared topics and with few. Runs in this process. */
export async function measureReset(size: Size): Promise<Round[]> {
  const { startCluster } = (await import(freshBundle('index'))) as typeof import('../../src/index.ts');
  const withTopics = (count: number) => async () => {
    await using cluster = await startCluster({ topics: Array.from({ length: count }, (_, index) => `topic-${index}`) });
    const cpuMs: number[] = [];
    while (cpuMs.length < 40 * size.scale) {
      await cluster.produce('topic-0', 'order');
      const before = process.cpuUsage();
      await cluster.reset();
      const { user, system } = process.cpuUsage(before);
      cpuMs.push((user + system) / 1_000);
    }
    return medianOf(cpuMs);
  };
  return measureInTurns(size, withTopics(300), withTopics(30));
}
