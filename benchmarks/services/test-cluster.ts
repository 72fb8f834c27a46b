import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Consumer } from '@platformatic/kafka';
import type { BenchmarkedCluster } from '../benchmarked-clusters.ts';
import { measureIdle } from '../idle.ts';
import { freshBundle } from '../program.ts';

/** After this time, empty fetches have reached their longest wait. */
const settleMs = 3_000;

export type RunningCluster = Pick<BenchmarkedCluster, 'name' | 'bootstrap' | 'pids' | 'stop'>;

/** Starts an embedded cluster with the topic `orders` in its own process, so that its CPU time excludes the clients. */
export async function startTestCluster(brokers: number): Promise<RunningCluster> {
  const child = fork(join(import.meta.dirname, 'cluster-process.ts'), [freshBundle('index'), String(brokers)]);
  const [bootstrap] = (await once(child, 'message')) as [string];
  const stop = async () => {
    child.disconnect();
    await once(child, 'exit');
  };
  return { name: 'test cluster', bootstrap, pids: [child.pid!], stop };
}

/** Measures a test cluster with ten idle consumers. Each has its own group, and fetches from every broker. @returns percent of a core */
export async function measureIdleConsumers(brokers: number, groupProtocol: 'classic' | 'consumer', seconds: number): Promise<number> {
  const cluster = await startTestCluster(brokers);
  const options = { clientId: 'idle', bootstrapBrokers: cluster.bootstrap.split(','), groupProtocol };
  const consumers = Array.from({ length: 10 }, (_, index) => new Consumer({ ...options, groupId: `idle-${index}` }));
  try {
    for (const consumer of consumers) (await consumer.consume({ topics: ['orders'] })).resume();
    await pause(settleMs);
    return (await measureIdle(cluster, seconds)).idleCpuPercent;
  } finally {
    await Promise.all(consumers.map((consumer) => consumer.close(true)));
    await cluster.stop();
  }
}
