import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { commitAsNonMember, describeTopics } from '#admin';
import { withCluster } from '#cli/common/with-cluster.ts';
import { runInProcess } from '#cli/testing-in-process.ts';
import { buildRecordBatch } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { offsetForLeaderEpoch } from '#protocol/apis/offset-for-leader-epoch.ts';
import { BrokerProcesses } from '../support/broker-processes.ts';
import { KafkaClient } from '../support/kafka-client.ts';
import { eventually } from './cluster.ts';

let brokers: BrokerProcesses;
let client: KafkaClient;
/** Broker 3 never stops. */
const flags = () => ({ bootstrapServer: `localhost:${brokers.port(3)}` });
const command = (line: string) => runInProcess([...line.split(' '), `--bootstrap-server=${flags().bootstrapServer}`]);
const range = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => from + index);
const numbered = (prefix: string, offsets: readonly number[]) => offsets.map((offset) => `${offset} ${prefix}${offset}`);

async function createTopic(name: string, brokerIds: number[]): Promise<void> {
  const configs = [
    { name: 'min.insync.replicas', value: '1' },
    { name: 'segment.bytes', value: String(1024 * 1024) },
  ];
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments: [{ partitionIndex: 0, brokerIds }], configs }];
  const response = await withCluster(flags(), (cluster) => cluster.send('controller', createTopics, { topics, timeoutMs: 15_000 }));
  expect(response.topics[0]).toMatchObject({ errorCode: 'NONE' });
}

/** Writes batches of ten records, of which three fit into a segment. */
async function write(topic: string, prefix: string, from: number, to: number): Promise<void> {
  await client.refresh();
  for (let base = from; base < to; base += 10) {
    const records = range(base, base + 10).map((offset) => ({ key: `${prefix}${offset}`, value: Buffer.alloc(30_000) }));
    expect(await client.produce(topic, 0, buildRecordBatch({ records, timestamp: Date.now() }))).toMatchObject({
      baseOffset: BigInt(base),
    });
  }
}

async function read(topic: string): Promise<string[]> {
  const { output, code, errors } = await runInProcess(['consume', topic, '-e', '-f', '%o %k\n', '-b', flags().bootstrapServer]);
  expect(code, errors).toBe(0);
  return output.split('\n').slice(0, -1);
}

const describePartition = (topic: string) =>
  withCluster(flags(), async (cluster) => (await describeTopics(cluster, [topic]))[0]!.partitions[0]!);

async function untilPartition(topic: string, expected: object): Promise<void> {
  await expect.poll(() => describePartition(topic)).toMatchObject(expected);
}

async function start(id: number): Promise<void> {
  brokers.startBroker(id);
  await brokers.waitUntilReady([id], 60_000, ({ votes }) => votes);
}

async function dryRun(line: string): Promise<{ output: string; execute: string }> {
  const { code, output, errors } = await command(line);
  expect(code, errors).toBe(0);
  return { output, execute: `${line} ${/--execute --plan=\w+/.exec(errors)}` };
}

describe('topic recover', { timeout: 120_000 }, () => {
  beforeAll(async () => {
    brokers = await BrokerProcesses.start(3);
    client = new KafkaClient(flags().bootstrapServer);
    for (const topic of ['outdated', 'wiped', 'damaged']) await createTopic(topic, [1, 2]);
    await createTopic('single', [1]);
    for (const topic of ['outdated', 'wiped', 'damaged']) await write(topic, 'a', 0, 40);
    await write('single', 'a', 0, 130);
    await brokers.kill(2, 'SIGTERM');
    for (const topic of ['outdated', 'wiped']) await write(topic, 'a', 40, 60);
    await write('damaged', 'a', 40, 100);
    await withCluster(flags(), (cluster) => commitAsNonMember(cluster, 'billing', [{ topic: 'outdated', partition: 0, offset: 55n }]));
  }, 120_000);

  afterAll(async () => {
    client?.close();
    await brokers?.stop();
  });

  test("`topic recover` elects an outdated replica if the ISR is down, and the old leader epoch ends at that replica's log end", async () => {
    const { leaderEpoch } = await describePartition('outdated');
    await brokers.kill(1, 'SIGTERM');
    await start(2);
    await untilPartition('outdated', { leader: -1, offlineReplicas: [1] });

    const { output, execute } = await dryRun('topic recover outdated');
    expect(output).toContain('outdated-0 has no leader: broker 1 had all committed records, but is down.');
    expect(output).toContain('Without loss: start broker 1');
    expect(output).toMatch(/2 +intact +0 +40 /);
    expect(output).toContain('Lost: all offsets from 40 on');
    expect(await describePartition('outdated')).toMatchObject({ leader: -1 });
    expect(await command(execute)).toMatchObject({ code: 0, output: expect.stringContaining('Broker 2 now leads outdated-0.') });
    await write('outdated', 'b', 40, 70);

    // A consumer that has read up to offset 55 asks this to detect a truncation.
    const topics = [{ topic: 'outdated', partitions: [{ partition: 0, leaderEpoch }] }];
    const epochs = await withCluster(flags(), (cluster) => cluster.send(2, offsetForLeaderEpoch, { replicaId: -1, topics }));
    expect(epochs.topics[0]!.partitions[0]).toMatchObject({ endOffset: 40n });
  });

  test('`topic recover` rejects an outdated plan, and keeps the intact records around a flipped bit and a missing segment', async () => {
    const stale = await dryRun('topic recover damaged');
    const segment = (topic: string, offset: number) =>
      join(brokers.dataDirectoryOf(1), `${topic}-0`, `${String(offset).padStart(20, '0')}.log`);
    const bytes = readFileSync(segment('single', 0));
    bytes[400_000]! ^= 1;
    writeFileSync(segment('single', 0), bytes);
    rmSync(segment('single', 60));
    // The log of broker 2 ends within this segment.
    writeFileSync(segment('damaged', 30), 'garbage'.repeat(1000));
    // An unusable compacted copy makes the whole log corrupt.
    writeFileSync(`${segment('damaged', 30)}.swap`, 'garbage');
    await start(1);
    // A start does not read old segments, but a fetch finds the flipped bit.
    await untilPartition('single', { leader: 1 });
    await client.refresh();
    const fetchDamaged = () => client.fetchFrom('single', { partition: 0, offset: 10n, broker: 1 });
    await expect.poll(fetchDamaged).toMatchObject({ errorCode: 'KAFKA_STORAGE_ERROR' });
    await untilPartition('damaged', { leader: -1, offlineReplicas: [1] });

    expect(await command(stale.execute)).toMatchObject({ code: 1, errors: expect.stringContaining('The situation has changed') });
    const { output, execute } = await dryRun('topic recover');
    expect(output).toContain('damaged-0 has no leader: broker 1 had all committed records, but has a corrupt log.');
    expect(output).toContain('single-0 is damaged on its leader, broker 1');
    expect(output.match(/Lost: [^.(]*/g)).toEqual(['Lost: offsets 30 to 59 ', 'Lost: offsets 10 to 19 ', 'Lost: offsets 60 to 89 ']);
    expect(output).toMatch(/2 +intact +0 +40 .* 40 to 99\n/);
    expect(await command(execute)).toMatchObject({ code: 0 });

    await write('single', 'a', 130, 140);
    expect(await read('single')).toEqual(numbered('a', [...range(0, 10), ...range(20, 60), ...range(90, 140)]));
    await untilPartition('damaged', { isr: [1, 2] });
    const kept = readdirSync(brokers.dataDirectoryOf(1), { recursive: true, encoding: 'utf8' }).filter((path) =>
      /single.*0{20}\.log/.test(path),
    );
    expect(
      kept.some(
        (path) =>
          path.includes('-stray') && readFileSync(join(brokers.dataDirectoryOf(1), path)).includes(bytes.subarray(399_000, 401_000)),
      ),
    ).toBe(true);
  });

  test('after the old leader returns, its log has the same records as the log of the new leader', async () => {
    await untilPartition('outdated', { isr: [2, 1] });
    await untilPartition('wiped', { isr: [1, 2] });

    await brokers.kill(2, 'SIGTERM');

    expect(await read('outdated')).toEqual([...numbered('a', range(0, 40)), ...numbered('b', range(40, 70))]);
  });

  test('elects an empty replica after all replicas have lost their disks', async () => {
    await brokers.kill(1);
    await start(2);
    for (const id of [1, 2]) {
      await brokers.kill(id);
      rmSync(brokers.dataDirectoryOf(id), { recursive: true });
      await start(id);
    }
    await withCluster(flags(), (cluster) => commitAsNonMember(cluster, 'audit', [{ topic: 'wiped', partition: 0, offset: 25n }]));

    const { output, execute } = await eventually(
      () => dryRun('topic recover wiped --elect=2'),
      ({ output }) => output.includes('group audit'),
    );
    expect(output).toContain('Without loss: restart broker 1 with its old data directory.');
    expect(output).toContain('Lost: all offsets from 0 on; at least up to 24, because group audit has committed offset 25.');
    expect(await command(execute)).toMatchObject({ code: 0 });

    await untilPartition('wiped', { leader: 2, isr: [2, 1], offlineReplicas: [] });
    await write('wiped', 'b', 0, 10);
    expect(await read('wiped')).toEqual(numbered('b', range(0, 10)));
  });
});
