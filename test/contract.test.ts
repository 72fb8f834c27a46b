/** The only file of `npm test` with real processes and sockets. It must work on Linux, macOS and Windows. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { Cluster, type HttpResponse, http, runCommand } from './end-to-end/cluster.ts';
import { message, metadataOf, offset, ok } from './end-to-end/contract-responses.ts';

describe.each([1, 2])('a cluster with %i broker(s)', (count) => {
  let cluster: Cluster;

  afterEach(() => cluster.destroy());

  test('create-topic assigns partitions to brokers round-robin', async () => {
    cluster = await Cluster.start(count);

    expect(await cluster.post(count, '/create-topic', { topic: 'test', partitions: 3 })).toEqual(ok('{"status":"created"}'));

    const owners = [0, 1, 2].map((partition) => cluster.address((partition % count) + 1));
    expect(await cluster.get(1, '/metadata')).toEqual(ok(metadataOf('test', owners)));
    expect(await cluster.post(1, '/produce', { topic: 'test', partition: 2, message: 'Hello' })).toEqual(offset(0));
  });
});

// This test runs at the same time as the next suite, because its first two brokers only wait for the third one for many seconds.
test.concurrent('a broker that starts much later than the others joins the cluster, and returns all earlier topics and messages', async ({
  onTestFinished,
}) => {
  const cluster = await Cluster.plan(3);
  onTestFinished(() => cluster.destroy());
  await Promise.all([cluster.startBroker(1), cluster.startBroker(2)]);
  await cluster.post(1, '/create-topic', { topic: 'early', partitions: 2 });
  await cluster.post(1, '/produce', { topic: 'early', partition: 1, message: 'before you came' });

  await cluster.startBroker(3);
  await cluster.untilReady();

  expect(await cluster.get(3, '/list-topics')).toEqual(ok('{"topics":["early"]}'));
  expect(await cluster.get(3, '/consume?topic=early&partition=1&offset=0')).toEqual(message(0, 'before you came'));
});

describe.concurrent('a cluster of three brokers', () => {
  let cluster: Cluster;
  let firstResponse: HttpResponse;

  beforeAll(async () => {
    cluster = await Cluster.plan(3);
    for (const id of [3, 1, 2]) await cluster.startBroker(id);
    // Send the first request immediately. It must wait until the cluster has formed.
    firstResponse = await cluster.post(3, '/create-topic', { topic: 'test', partitions: 3 });
  });
  afterAll(() => cluster.destroy());

  // This test is the first one of the cluster, because the others add topics.
  test('three brokers form one cluster when they start in the order 3, 1, 2', { concurrent: false }, async () => {
    expect(firstResponse).toEqual(ok('{"status":"created"}'));
    for (const id of cluster.ids) {
      expect(await cluster.get(id, '/list-topics')).toEqual(ok('{"topics":["test"]}'));
      expect(await cluster.get(id, '/metadata')).toEqual(
        ok(
          metadataOf(
            'test',
            cluster.ids.map((owner) => cluster.address(owner)),
          ),
        ),
      );
    }
    // Every broker accepts produce and consume requests for every partition.
    for (const partition of [0, 1, 2]) {
      for (const [at, id] of cluster.ids.entries()) {
        const text = `to ${partition} by ${id}`;
        expect(await cluster.post(id, '/produce', { topic: 'test', partition, message: text })).toEqual(offset(at));
        for (const reader of cluster.ids) {
          expect(await cluster.get(reader, `/consume?topic=test&partition=${partition}&offset=${at}`)).toEqual(message(at, text));
        }
      }
    }
    for (const id of cluster.ids) expect(cluster.brokers.get(id)!.output).toBe(`Broker ${id} running on :${cluster.port(id)}\n`);
  });

  describe('the HTTP API', { concurrent: false }, () => {
    beforeAll(async () => {
      await cluster.untilReady();
      await cluster.post(1, '/create-topic', { topic: 'api', partitions: 3 });
    });

    test.each([
      { topic: '', partitions: 3 },
      { topic: 'x', partitions: 0 },
      { topic: 'x', partitions: -1 },
      { topic: '..', partitions: 1 },
      { topic: 'x'.repeat(250), partitions: 1 },
      { topic: 'a b', partitions: 1 },
    ])('create-topic returns 400 for the topic name "$topic" with $partitions partitions', async (body) => {
      expect((await cluster.post(2, '/create-topic', body)).status).toBe(400);
    });

    test('create-topic for an existing topic returns 409 and changes nothing, whatever the partition count', async () => {
      const before = await cluster.get(1, '/metadata');
      await cluster.post(1, '/produce', { topic: 'api', partition: 2, message: 'still here' });

      for (const id of cluster.ids) expect((await cluster.post(id, '/create-topic', { topic: 'api', partitions: 7 })).status).toBe(409);

      expect(await cluster.get(2, '/metadata')).toEqual(before);
      expect(await cluster.get(3, '/consume?topic=api&partition=2&offset=0')).toEqual(message(0, 'still here'));
    });

    test('produce and consume return 404 for an unknown topic or partition', async () => {
      expect((await cluster.post(1, '/produce', { topic: 'nope', partition: 0, message: 'x' })).status).toBe(404);
      expect((await cluster.post(1, '/produce', { topic: 'api', partition: 3, message: 'x' })).status).toBe(404);
      expect((await cluster.get(1, '/consume?topic=nope&partition=0&offset=0')).status).toBe(404);
      expect((await cluster.get(1, '/consume?topic=api&partition=3&offset=0')).status).toBe(404);
      expect(await cluster.get(1, '/consume?topic=api&partition=0&offset=0')).toEqual({ status: 204, body: '' });
      expect(await cluster.get(2, '/consume?topic=api&partition=0&offset=1000000')).toEqual({ status: 204, body: '' });
    });

    test('__proto__ is a valid topic name', async () => {
      expect(await cluster.post(1, '/create-topic', { topic: '__proto__', partitions: 1 })).toEqual(ok('{"status":"created"}'));
      expect(await cluster.post(2, '/produce', { topic: '__proto__', partition: 0, message: 'x' })).toEqual(offset(0));
      expect((await cluster.get(3, '/metadata')).body).toContain('"__proto__":[{"partition":0,');
    });

    test('POST /internal-create-topic returns 404, so HTTP clients cannot choose the brokers of a partition', async () => {
      const forged = { topic: 'forged', partitions: [{ partition: 0, broker: cluster.address(3) }] };

      expect((await cluster.post(1, '/internal-create-topic', forged)).status).toBe(404);
      expect((await cluster.get(1, '/list-topics')).body).not.toContain('forged');
    });

    test.each([
      { body: '{', because: 'is not JSON' },
      { body: `{"topic":"api","partition":0,"message":${'['.repeat(1000)}${']'.repeat(1000)}}`, because: 'is deeply nested' },
      { body: '{"topic":"api","partition":9007199254740993,"message":"x"}', because: 'has a partition number above 2^53' },
    ])('produce returns 400 if the request body $because', async ({ body }) => {
      expect((await http('POST', `http://${cluster.address(1)}/produce`, body)).status).toBe(400);
    });
  });

  describe('the interactive producer and consumer', { concurrent: false }, () => {
    const programs: Program[] = [];

    afterEach(async () => {
      for (const program of programs.splice(0)) {
        program.signal('SIGKILL');
        await program.ended;
      }
    });

    const partitions = () => `Partitions:\n${cluster.ids.map((id) => `  ${id - 1} on ${cluster.address(id)}\n`).join('')}`;
    const kept = (program: Program) => {
      programs.push(program);
      return program;
    };

    test('the interactive producer and consumer work with pipes', async () => {
      await cluster.post(1, '/create-topic', { topic: 'piped', partitions: 3 });
      const producer = kept(runCommand(['producer', `--meta=${cluster.address(1)}`]));
      producer.type('piped\n1\nHello World\nAnother message\nexit\n');
      const consumer = kept(runCommand(['consumer', `--meta=${cluster.address(3)}`]));
      consumer.type('piped\n1\n');

      expect(await producer.ended).toBe(0);
      expect(producer.output).toBe(`Enter topic: ${partitions()}Partition?> Type messages (or 'exit'):\n> offset: 0\n> offset: 1\n> `);
      await consumer.until('[Offset 1] Another message\n');
      expect(consumer.output).toBe(`Enter topic: ${partitions()}Partition?> [Offset 0] Hello World\n[Offset 1] Another message\n`);

      await cluster.post(2, '/produce', { topic: 'piped', partition: 1, message: 'it goes on' });
      await consumer.until('[Offset 2] it goes on\n');
      consumer.signal('SIGINT');
      // Windows has no signals, so Node kills the process.
      expect(await consumer.ended).toBe(process.platform === 'win32' ? 'SIGINT' : 130);
    });

    // This test is the last one of the cluster, because it leaves a broker stopped.
    test('the interactive consumer continues when the partition leader stops', async () => {
      await cluster.post(1, '/create-topic', { topic: 'lasting', partitions: 3 });
      await cluster.post(1, '/produce', { topic: 'lasting', partition: 1, message: 'before' });
      const consumer = kept(runCommand(['consumer', `--meta=${cluster.address(1)}`]));
      consumer.type('lasting\n1\n');
      await consumer.until('[Offset 0] before\n');

      await cluster.end(2, 'SIGKILL');
      expect(await cluster.post(1, '/produce', { topic: 'lasting', partition: 1, message: 'after' })).toEqual(offset(1));

      await consumer.until('[Offset 1] after\n');
    });
  });
});
