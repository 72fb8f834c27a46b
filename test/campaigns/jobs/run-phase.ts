import { setTimeout as sleep } from 'node:timers/promises';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import type { BrokerProcesses } from '../../support/broker-processes.ts';
import { until } from '../../support/until.ts';
import { JobLedger, queue } from './job-ledger.ts';

const concurrency = 50;
const timeoutMs = 120_000;

/** Allows a short lock. */
export const brokerArguments = ['--config', `group.share.min.record.lock.duration.ms=${queue.lockMs}`];

export interface Phase {
  /** Name of the topic and of the group. */
  readonly name: string;
  readonly jobs: number;
  readonly seed: number;
  readonly hasKills: boolean;
  readonly log: (line: string) => void;
}

/** Passes jobs through three workers, each of which starts at another broker. @returns the problems */
export async function runPhase(cluster: BrokerProcesses, { name, jobs, seed, hasKills, log }: Phase): Promise<string[]> {
  const urls = cluster.ids.map((id) => cluster.url(id));
  const kafka = createClient(urls, { retryTimeoutMs: timeoutMs });
  await createQueue(kafka, name);
  const ledger = new JobLedger(jobs, seed);
  const startedAt = performance.now();
  const errors: unknown[] = [];
  const workers = urls.map((_, first) =>
    createClient([...urls.slice(first), ...urls.slice(0, first)]).work<{ id: number }>(name, (job, signal) => ledger.handle(job, signal), {
      concurrency,
      onError: (error, job) => job === undefined && errors.push(error),
    }),
  );
  const problems: string[] = [];
  for (const { done } of workers) done.catch((error: unknown) => problems.push(`a worker has ended: ${error}`));

  // Each part of the jobs is written just before a kill, so that the kill hits busy workers at any speed.
  const victims = hasKills ? cluster.ids : [undefined];
  const partSize = Math.ceil(jobs / victims.length);
  for (const [part, victim] of victims.entries()) {
    const [first, end] = [part * partSize, Math.min(jobs, (part + 1) * partSize)];
    const records = Array.from({ length: end - first }, (_, index) => ({ key: String(first + index), value: { id: first + index } }));
    await kafka.writeRecords({ topic: name, records, idempotencyKey: `${name}-${part}` });
    if (victim === undefined) continue;
    const waitUntilStarted = (share: number) => until(() => ledger.started >= first + share * (end - first), { forMs: timeoutMs });
    await waitUntilStarted(0.3);
    await cluster.kill(victim);
    log(`broker ${victim} was killed after ${ledger.started} jobs had started`);
    await waitUntilStarted(0.8);
    cluster.startBroker(victim);
    await cluster.waitUntilInSync();
  }

  const isDrained = async () => {
    await sleep(200);
    const { offsets } = await kafka.getGroup({ group: name });
    return offsets.reduce((sum, { currentOffset }) => sum + Number(currentOffset), 0) === jobs;
  };
  await until(isDrained, { forMs: timeoutMs }).catch((error: unknown) => problems.push(`the group has not completed all jobs: ${error}`));
  await Promise.allSettled(workers.map((worker) => worker.stop()));
  const deadLetters = await readDeadLetters(kafka, name);
  const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1);
  log(
    `${jobs} jobs in ${seconds} s: ${deadLetters.size} dead-lettered, ${ledger.describe()}, ${errors.length} failed claims or lost locks`,
  );
  if (!hasKills) for (const error of errors) log(String(error));
  return [...problems, ...ledger.check(deadLetters, hasKills)];
}

async function createQueue(kafka: KafkaHttp, name: string): Promise<void> {
  await kafka.createTopic({ name, partitions: 6, replicationFactor: 3 });
  await kafka.createTopic({
    name: `dlq.${name}`,
    partitions: 3,
    replicationFactor: 3,
    config: { 'errors.deadletterqueue.group.enable': true },
  });
  const settings = {
    'share.auto.offset.reset': 'earliest',
    'share.record.lock.duration.ms': queue.lockMs,
    'share.delivery.count.limit': queue.deliveryLimit,
    'share.retry.backoff.ms': queue.backoffMs,
    'share.retry.backoff.max.ms': queue.maxBackoffMs,
    'errors.deadletterqueue.topic.name': `dlq.${name}`,
    'errors.deadletterqueue.copy.record.enable': true,
  };
  await kafka.updateGroupConfig({ group: name, config: settings });
}

/** Returns the delivery count in the dead letter of each job that has one. */
async function readDeadLetters(kafka: KafkaHttp, name: string): Promise<Map<number, number>> {
  const counts = new Map<number, number>();
  for await (const { value, headers } of kafka.readRecords({ topic: `dlq.${name}`, from: 'earliest', wait: '0s' }))
    counts.set((value as { id: number }).id, Number(new Map(headers).get('__dlq.errors.delivery.count')));
  return counts;
}
