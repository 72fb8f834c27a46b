import { setTimeout as sleep } from 'node:timers/promises';
import { BrokerProcesses } from '../../test/support/broker-processes.ts';
import type { ObjectServer } from '../../test/support/object-servers.ts';
import { runLoad, type Session } from '../load/generator.ts';
import { createLoadTopic, prepareSessions } from '../load/loads.ts';
import { flushPageCache } from '../page-cache.ts';
import { freshBundle } from '../program.ts';
import { readProcessUsage } from '../usage.ts';
import { BackedUpBroker } from './backed-up-broker.ts';
import type { CpuPair } from './results.ts';

/** Time for the work that a broker defers, such as its last fsyncs. */
const settleMs = 500;

/** Measures the CPU time per byte of large requests, in turn without and with a bucket. The first pair only warms up the brokers. */
export async function measureCpuTime(server: ObjectServer, { pairs, seconds }: { pairs: number; seconds: number }): Promise<CpuPair[]> {
  await using plain = await BrokerProcesses.start(1, { program: freshBundle() });
  await using backedUp = await BackedUpBroker.start(server, 'cpu');
  const without = await prepareRun(plain, seconds, async () => {});
  const withBucket = await prepareRun(backedUp.processes, seconds, (topic) => backedUp.waitForUpload(topic));
  const results: CpuPair[] = [];
  while (results.length <= pairs) results.push({ without: await without(), withBucket: await withBucket() });
  return results.slice(1);
}

/** @returns a function that runs the load once, and returns the CPU seconds per GB */
async function prepareRun(
  broker: BrokerProcesses,
  seconds: number,
  finish: (topic: string) => Promise<void>,
): Promise<() => Promise<number>> {
  const topic = await createLoadTopic(broker.bootstrap);
  const cpuSeconds = () => readProcessUsage([broker.pid(1)]).cpuSeconds;
  // The result of runLoad omits the start and the end of a run, but their records are uploaded too.
  const totals = { operations: 0, bytes: 0 };
  const sessions = (await prepareSessions('large', broker.bootstrap, topic)).map(
    (session): Session => ({ ...session, check: (frame) => session.check(frame, totals) }),
  );
  return async () => {
    await flushPageCache();
    const before = cpuSeconds();
    totals.bytes = 0;
    await runLoad(sessions, [], seconds);
    await Promise.all([finish(topic), sleep(settleMs)]);
    return (cpuSeconds() - before) / (totals.bytes / 1e9);
  };
}
