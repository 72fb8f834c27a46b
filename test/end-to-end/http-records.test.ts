import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type KafkaCluster, startCluster } from '#embed';
import { codeBlocksOf } from '../support/pages.ts';
import { runSuccessfully } from '../support/processes.ts';
import { temporaryDirectory } from './cluster.ts';

describe('POST /v1/topics/{topic}/records in a cluster of three brokers', { timeout: 120_000 }, () => {
  const ids = [1, 2, 3];
  let cluster: KafkaCluster;

  beforeAll(async () => {
    cluster = await startCluster({ brokers: 3 });
  }, 120_000);
  afterAll(() => cluster.close());

  const url = (broker: number, path: string) => `http://${cluster.broker(broker).address}${path}`;

  async function write(broker: number, topic: string, records: unknown, headers: Record<string, string> = {}) {
    const response = await fetch(url(broker, `/v1/topics/${topic}/records`), {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers },
      body: JSON.stringify(records),
    });
    return { status: response.status, body: await response.json(), etag: response.headers.get('etag') };
  }

  async function createTopic(topic: string): Promise<void> {
    await fetch(url(1, '/create-topic'), { method: 'POST', body: JSON.stringify({ topic, partitions: 1 }) });
  }

  async function leaderOf(broker: number, topic: string): Promise<number> {
    const { topic_partitions } = (await (await fetch(url(broker, '/metadata'))).json()) as {
      topic_partitions: Record<string, { broker: string }[]>;
    };
    const port = Number(topic_partitions[topic]![0]!.broker.split(':').at(-1));
    return ids.find((id) => cluster.broker(id).address.endsWith(`:${port}`))!;
  }

  async function readMessage(broker: number, topic: string, offset: number) {
    const response = await fetch(url(broker, `/consume?topic=${topic}&partition=0&offset=${offset}`));
    return response.status === 204 ? undefined : ((await response.json()) as { message: string }).message;
  }

  test('the documented curl lines write records', async () => {
    const { code } = codeBlocksOf('docs/operating/http-api.md').find(({ note }) => note === 'run by test/end-to-end/http-records.test.ts')!;
    const directory = temporaryDirectory();
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const lines = Array.from({ length: 20_000 }, (_, index) => `{"value":${index}}\n`);
    writeFileSync(join(directory, 'photo.png'), Buffer.from([0x89, 0x50, 0xff]));
    writeFileSync(join(directory, 'orders.ndjson'), lines.join(''));

    const output = await runSuccessfully('bash', ['-ec', code.replaceAll('localhost:8080', cluster.broker(1).address)], {
      cwd: directory,
    });

    expect(output.match(/\{"partition":\d+,"offset":\d+\}/g)).toHaveLength(4 + lines.length);
    expect(output).not.toContain('error');
  });

  test('If-Match writes records only at the expected offset, even through brokers that do not lead the partition', async () => {
    await createTopic('ledger');

    for (const id of ids)
      expect(await write(id, 'ledger', { value: `by ${id}` }, { 'if-match': `"${id - 1}"` })).toEqual({
        status: 200,
        body: { partition: 0, offset: id - 1 },
        etag: `"${id}"`,
      });

    for (const id of ids)
      expect(await write(id, 'ledger', { value: 'late' }, { 'if-match': '"2"' })).toMatchObject({ status: 412, body: { endOffset: 3 } });
    expect(await readMessage(1, 'ledger', 3)).toBeUndefined();
  });

  test('if many clients send the same If-Match header, exactly one client writes its record', async () => {
    await createTopic('lock');

    const results = await Promise.all(
      Array.from({ length: 30 }, (_, index) => write((index % 3) + 1, 'lock', { value: index }, { 'if-match': '0' })),
    );

    expect(results.filter(({ status }) => status === 200)).toHaveLength(1);
    expect(results.filter(({ status }) => status === 412)).toHaveLength(29);
  });

  test('a missing topic is created, because auto.create.topics.enable is true', async () => {
    expect(await write(2, 'new-topic', [{ value: 'a' }, { value: 'b' }])).toMatchObject({
      status: 200,
      body: [{ offset: 0 }, { offset: 1 }],
    });
  });

  test('a request with an Idempotency-Key is written once, although it is repeated after the leader was killed', async () => {
    await createTopic('payments');
    const leader = await leaderOf(1, 'payments');
    const [first, second] = ids.filter((id) => id !== leader) as [number, number];
    const records = [{ value: 'a' }, { value: 'b' }];
    const headers = { 'idempotency-key': 'payment-7' };
    const original = await write(leader, 'payments', records, headers);
    expect(original).toMatchObject({ status: 200, body: [{ offset: 0 }, { offset: 1 }] });

    await cluster.broker(leader).kill();

    expect(await write(first, 'payments', records, headers)).toEqual(original);
    expect(await write(second, 'payments', [{ value: 'other' }], headers)).toMatchObject({ status: 422 });
    expect(await write(second, 'payments', { value: 'next' })).toMatchObject({ status: 200, body: { offset: 2 } });
  });
});
