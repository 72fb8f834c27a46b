/** A broker warns of lost records only on evidence. The alert KafkaLitePossibleLoss fires for the metric that these tests read. */
import { execSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Problem } from '#metadata';
import { ignoreError } from '#platform';
import { buildRecordBatch } from '#protocol';
import { loseRecords } from '../campaigns/alerts/lose-records.ts';
import { BrokerProcesses } from '../support/broker-processes.ts';
import { KafkaClient } from '../support/kafka-client.ts';
import { hangTimeoutMs } from '../support/until.ts';

async function findWarnings(brokers: BrokerProcesses, id: number) {
  const { problems } = (await (await fetch(brokers.url(id, '/readyz'))).json()) as { problems: Problem[] };
  const metrics = await (await fetch(brokers.url(id, '/metrics'))).text();
  return {
    problems: problems.filter(({ kind }) => kind === 'possible-loss'),
    hasMetric: /^kafkalite_problem\{.*kind="possible-loss"/m.test(metrics),
  };
}

const listStrays = (brokers: BrokerProcesses, id: number) =>
  readdirSync(brokers.dataDirectoryOf(id)).filter((name) => name.endsWith('-stray'));

test('twenty kills under acks=all leave no warning of a loss', { timeout: 600_000 }, async () => {
  await using brokers = await BrokerProcesses.start(3);
  using client = new KafkaClient(brokers.bootstrap);
  const partitions = 24;
  await client.createTopic('orders', partitions);
  let acknowledged = 0;
  let isWriting = true;
  const writers = Array.from({ length: partitions }, async (_, partition) => {
    for (; isWriting; await sleep(10)) {
      const records = buildRecordBatch({ records: [{ value: Buffer.from('paid') }] });
      if ((await client.produce('orders', partition, records).catch(ignoreError))?.errorCode === 'NONE') acknowledged++;
      else await client.refresh().catch(ignoreError);
    }
  });

  for (let kill = 0; kill < 20; kill++) {
    await expect.poll(() => acknowledged, { timeout: hangTimeoutMs }).toBeGreaterThan(acknowledged + 10 * partitions);
    const { leader } = client.partitionsOf('orders')[kill]!;
    const follower = brokers.ids.filter((id) => id !== leader);
    // Hold the followers for a moment, so that the leader dies with records that they lack.
    for (const id of follower) process.kill(brokers.pid(id), 'SIGSTOP');
    await sleep(100);
    await brokers.kill(leader);
    for (const id of follower) process.kill(brokers.pid(id), 'SIGCONT');
    brokers.startBroker(leader);
    await brokers.waitUntilInSync();
  }
  isWriting = false;
  await Promise.all(writers);

  expect(brokers.ids.flatMap((id) => listStrays(brokers, id)).length, 'the kills must leave records behind').toBeGreaterThan(0);
  for (const id of brokers.ids) expect(await findWarnings(brokers, id)).toEqual({ problems: [], hasMetric: false });
});

test('a real loss is reported with its partition and offsets, until the operator runs the command in the advice', async () => {
  await using brokers = await BrokerProcesses.start(3);

  // The pattern of a shell would miss the directories of this topic.
  const id = await loseRecords(brokers, '.orders');

  const poll = () => expect.poll(() => findWarnings(brokers, id), { timeout: hangTimeoutMs });
  const text = expect.stringMatching(/orders-0 \(offsets \d+ to 20 include committed records/);
  await poll().toMatchObject({ problems: [{ text }], hasMetric: true });
  const [, command] = /`(.+)`/.exec((await findWarnings(brokers, id)).problems[0]!.advice!)!;
  execSync(command!);
  await poll().toEqual({ problems: [], hasMetric: false });
  expect(listStrays(brokers, id)).toHaveLength(1);
});
