import { createInterface } from 'node:readline';
import { commitAsNonMember } from '#admin';
import { Program as Process } from '#cli/testing.ts';
import { createTopic, findOffsetsOrThrow, latestTimestamp, withRetry } from '#client';
import { metadata } from '#protocol/apis/metadata.ts';
import { Semaphore } from '#util';
import type { Program } from '../../compatibility/clients/programs.ts';
import { until } from '../../support/until.ts';
import type { OrdinaryCluster } from './clusters.ts';
import { programs, type Situation, waitingMsOf } from './situations.ts';

/** Ends a hang. The time that a situation waits on purpose is added. */
const hangTimeoutMs = 180_000;

/** Consumers never end by themselves, so they would outlive an error of the campaign. */
const running = new Set<Process>();
process.on('exit', () => {
  for (const child of running) child.signal('SIGKILL');
});

/** Load two programs at a time, because dozens of loading runtimes starve the others beyond their default timeouts. */
const loading = new Semaphore(2);
/** Prepare one run at a time, because a timeout of the admin fails all requests on its connection. */
const preparing = new Semaphore(1);

const range = (length: number) => Array.from({ length }, (_, index) => index);

/** Creates a topic with a replica on each broker. Waits until all brokers know it, because Apache Kafka responds earlier. */
export async function addTopic({ admin, brokerCount }: OrdinaryCluster, name: string, partitions: number): Promise<void> {
  await preparing.run(() => createTopic(admin.cluster, { name, partitions, replicationFactor: brokerCount }));
  for (const brokerId of range(brokerCount).map((index) => index + 1)) {
    const request = { topics: [{ name }], allowAutoTopicCreation: false };
    await until(async () => (await admin.cluster.send(brokerId, metadata, request)).topics[0]?.partitions.length === partitions, {
      forMs: hangTimeoutMs,
    });
  }
}

/** Runs the producers and consumers of a client. @throws if a program fails, or if a consumer misses a record */
export async function runSituation(cluster: OrdinaryCluster, situation: Situation, program: Program, topic: string): Promise<void> {
  const { instances, records, pausesMs, firstRecordMs } = situation;
  const names = range(instances).map((index) => `${situation.name}.${program.client}.${index}`);
  const keys = names.flatMap((name) => pausesMs.flatMap((_, round) => range(records).map((index) => `${name}/${round}/${index}`)));
  const missing = new Set(names.flatMap((group) => keys.map((key) => `${group} ${key}`)));
  await preparing.run(() => withRetry(cluster.admin.cluster, 'read', () => commitEndOffsets(cluster, names, topic, situation.partitions)));

  await using cleanup = new AsyncDisposableStack();
  const started = new Map<string, Process>();
  const start = async (role: string, { command, before }: Program, words: readonly (string | number)[]) => {
    // Give the brokers priority, because real clients do not take their CPU.
    const child = new Process('nice', ['-n', '10', command, ...before, ...words.map(String)], {
      env: { LOGIN: cluster.login, VALUE_BYTES: String(situation.valueBytes) },
    });
    started.set(role, child);
    running.add(child);
    cleanup.defer(async () => {
      running.delete(child);
      child.signal('SIGKILL');
      await child.ended;
    });
    createInterface(child.process.stdout!).on('line', (line) => missing.delete(line));
    await child.until('loaded\n', { timeoutMs: hangTimeoutMs });
    return child.process;
  };
  const countMissing = (word: number) => new Set(missing.values().map((line) => line.split(' ')[word])).size;
  const details = () =>
    [
      `${missing.size} of ${keys.length * instances} records are missing`,
      // These tell a consumer that hangs from a record that no consumer gets.
      `in ${countMissing(0)} groups, with ${countMissing(1)} keys, such as: ${missing.values().next().value}`,
      ...[...started].map(([role, { errors, process }]) => `${role}, exit code ${process.exitCode}: ${errors.trim().slice(-1_500)}`),
    ].join('\n');
  const waitFor = async (isDone: () => boolean) => {
    const findFailed = () => [...started].find(([, { process }]) => process.exitCode || process.signalCode)?.[0];
    await until(() => isDone() || findFailed() !== undefined, { forMs: hangTimeoutMs + waitingMsOf(situation), details });
    if (findFailed() !== undefined) throw new Error(`${findFailed()} exited with an error: ${details()}`);
  };

  if (situation.isBusy) {
    const busyTopic = `busy.${program.client}`;
    await addTopic(cluster, busyTopic, 12);
    await start('busy producer', programs.librdkafka!, ['produce', busyTopic, 'busy', 200, ...range(hangTimeoutMs / 20).map(() => 20)]);
  }
  const producers = await loading.run(() => start('producers', program, ['produce', topic, names.join(), records, ...pausesMs]));
  if (situation.consumersStart === 'after producers') await waitFor(() => producers.exitCode === 0);
  await loading.run(() => start('consumers', program, ['consume', topic, names.join(), firstRecordMs]));
  await waitFor(() => producers.exitCode === 0 && missing.size === 0);
}

/** Gives the groups a position, as if they had run before. By default, most clients would skip the records before their start. */
async function commitEndOffsets({ admin }: OrdinaryCluster, groups: readonly string[], topic: string, count: number): Promise<void> {
  const partitions = range(count).map((partition) => ({ topic, partition }));
  const ends = await findOffsetsOrThrow(admin.cluster, partitions, latestTimestamp);
  const offsets = partitions.map((partition, index) => ({ ...partition, offset: ends[index]!.offset }));
  await Promise.all(groups.map((group) => commitAsNonMember(admin.cluster, group, offsets)));
}
