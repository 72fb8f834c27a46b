import { setTimeout as sleep } from 'node:timers/promises';
import { checkRecordCount, createTopic, measureInTurns, request, type Size, startBrokers } from './bench.ts';
import type { Round } from './results.ts';

const claims = '/v1/groups/workers/claims';

/** The time from sending a job until a waiting request has it: a claim, and a long poll of the topic. */
export async function measureQueueDelay(brokerCount: number, partitions: number, { rounds, scale }: Size): Promise<Round[]> {
  await using brokers = await startBrokers(brokerCount);
  const prepare = async (topic: string, wait: (seconds: number) => Promise<string>) => {
    await createTopic(brokers, topic, { partitions });
    await wait(1);
    let jobs = 0;
    return async () => {
      const waiting = wait(30);
      // Vary the idle time, so that the job does not always arrive at the same point of an interval.
      await sleep(600 + ((jobs * 137) % 500));
      const startMs = performance.now();
      const writing = request(brokers, `/v1/topics/${topic}/records`, JSON.stringify({ partition: jobs++ % partitions, value: 'job' }));
      const { records, claim } = JSON.parse(await waiting) as { records: unknown[]; claim?: string };
      const delayMs = performance.now() - startMs;
      await writing;
      checkRecordCount(records.length, 1);
      if (claim !== undefined) await request(brokers, `${claims}/acknowledge`, JSON.stringify({ claim, type: 'accept' }));
      return delayMs;
    };
  };
  return await measureInTurns(
    { rounds: 3 * rounds, scale },
    await prepare('jobs', (seconds) => request(brokers, `${claims}?topic=jobs&wait=${seconds}s`, '')),
    await prepare('events', (seconds) => request(brokers, `/v1/topics/events/records?from=latest&wait=${seconds}s`)),
  );
}
