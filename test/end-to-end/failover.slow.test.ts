/** Failovers of real brokers. simulator/scenarios/failover.test.ts checks how long clients wait, in simulated time. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { runMain } from '#cli/testing.ts';
import { Cluster, eventually, type HttpResponse } from './cluster.ts';

const ok = (body: string): HttpResponse => ({ status: 200, body });
const offset = (value: number): HttpResponse => ok(`{"offset":${value}}`);
const message = (at: number, text: string): HttpResponse => ok(`{"offset":${at},"message":${JSON.stringify(text)}}`);

/** Waits until all brokers are ready and all replicas are in the ISR. After that, the cluster survives the loss of any one broker. */
async function waitUntilAllInSync(cluster: Cluster): Promise<void> {
  for (const id of cluster.ids) {
    await eventually(
      () => cluster.tryGet(id, '/readyz'),
      (reply) => reply?.status === 200 && JSON.parse(reply.body).trouble === null,
      60_000,
    );
  }
}

async function command(...args: string[]): Promise<string> {
  const program = runMain(args);
  program.endInput();
  if ((await program.ended) !== 0) throw new Error(program.errors);
  return program.output;
}

/** Returns the problems that doctor reports. */
async function doctorProblems(address: string): Promise<string[]> {
  const program = runMain(['doctor', '--json', '-b', address]);
  program.endInput();
  expect(await program.ended, program.errors).toBe(1);
  const { findings } = JSON.parse(program.output) as { findings: { what: string; level: string; seen: string }[] };
  return findings.filter(({ level }) => level === 'warn' || level === 'fail').map(({ level, seen }) => `${level} ${seen}`);
}

describe('the HTTP API when one of three brokers is killed', { timeout: 180_000 }, () => {
  let cluster: Cluster;

  beforeAll(async () => {
    cluster = await Cluster.start(3);
  }, 60_000);
  afterEach(async () => {
    for (const id of cluster.ids) if (!cluster.brokers.has(id)) await cluster.startBroker(id);
    await waitUntilAllInSync(cluster);
  }, 120_000);
  afterAll(() => cluster.destroy());

  /** The ids of the two remaining brokers. */
  const others = (victim: number) => cluster.ids.filter((id) => id !== victim) as [number, number];

  /** Checks that each partition accepts a message through the broker `by[0]`, and returns it through the broker `by[1]`. */
  async function checkTopic(topic: string, by: readonly [number, number], first: number): Promise<void> {
    for (const partition of [0, 1, 2]) {
      const text = `to ${partition}`;
      expect(await cluster.post(by[0], '/produce', { topic, partition, message: text })).toEqual(offset(first));
      expect(await cluster.get(by[1], `/consume?topic=${topic}&partition=${partition}&offset=${first}`)).toEqual(message(first, text));
    }
  }

  test.each([1])('create-topic, produce and consume work after broker %i was killed', async (victim) => {
    const topic = `before-${victim}`;
    await cluster.end(victim, 'SIGKILL');

    expect(await cluster.post(others(victim)[0], '/create-topic', { topic, partitions: 3 })).toEqual(ok('{"status":"created"}'));
    await checkTopic(topic, others(victim), 0);
  });

  test.each([2])('produce and consume work for an existing topic after broker %i was killed', async (victim) => {
    const topic = `between-${victim}`;
    await cluster.post(victim, '/create-topic', { topic, partitions: 3 });
    await cluster.end(victim, 'SIGKILL');

    await checkTopic(topic, others(victim), 0);
  });

  test.each([1, 2, 3])(
    'while broker %i is killed, no produce request returns 504, and each message exists once and in order (H1, H2)',
    async (victim) => {
      const topic = `stream-${victim}`;
      await cluster.post(victim, '/create-topic', { topic, partitions: 3 });
      const [producer, reader] = others(victim);
      let isDead = false;
      const counts = [0, 0, 0];
      const streams = [0, 1, 2].map(async (partition) => {
        // Send messages before, during and after the kill of the broker.
        for (let after = 0; after < 10; after += isDead ? 1 : 0) {
          const at = counts[partition]!++;
          const sent = { topic, partition, message: `${partition}/${at}` };
          expect(await post(cluster.address(producer), '/produce', sent)).toEqual(offset(at));
        }
      });

      await eventually(
        async () => Math.min(...counts),
        (least) => least >= 5,
      );
      await cluster.end(victim, 'SIGKILL');
      isDead = true;
      await Promise.all(streams);

      for (const partition of [0, 1, 2]) {
        const count = counts[partition]!;
        for (let i = 0; i < count; i++) {
          const path = `/consume?topic=${topic}&partition=${partition}&offset=${i}`;
          expect(await get(cluster.address(reader), path)).toEqual(message(i, `${partition}/${i}`));
        }
        const end = `/consume?topic=${topic}&partition=${partition}&offset=${count}`;
        expect((await cluster.get(reader, end)).status).toBe(204);
      }
    },
  );

  test.each([3])('while broker %i is killed, consume never returns 204 for an acknowledged message (H4)', async (victim) => {
    const topic = `consume-${victim}`;
    await cluster.post(victim, '/create-topic', { topic, partitions: 3 });
    for (const partition of [0, 1, 2]) await cluster.post(victim, '/produce', { topic, partition, message: 'there' });
    const [reader] = others(victim);
    let isOver = false;
    const readers = [0, 1, 2].map(async (partition) => {
      const path = `/consume?topic=${topic}&partition=${partition}&offset=0`;
      for (let after = 0; after < 5; after += isOver ? 1 : 0) expect(await get(cluster.address(reader), path)).toEqual(message(0, 'there'));
    });

    await cluster.end(victim, 'SIGKILL');
    await new Promise((resolve) => setTimeout(resolve, 1_500));
    isOver = true;

    await Promise.all(readers);
  });
});

describe('the HTTP API when a partition leader hangs', { timeout: 120_000 }, () => {
  let cluster: Cluster;

  afterEach(() => cluster.destroy());

  test('a former partition leader that hung does not return 204 for messages that the new leader has acknowledged (H4)', async () => {
    cluster = await Cluster.start(3);
    await cluster.post(1, '/create-topic', { topic: 'test', partitions: 3 });
    await cluster.post(1, '/produce', { topic: 'test', partition: 0, message: 'before' });
    const hung = cluster.brokers.get(1)!;

    hung.signal('SIGSTOP');
    expect(await cluster.post(2, '/produce', { topic: 'test', partition: 0, message: 'after' })).toEqual(offset(1));
    const reading = Array.from({ length: 8 }, () => get(cluster.address(1), '/consume?topic=test&partition=0&offset=1'));
    await new Promise((resolve) => setTimeout(resolve, 200));
    hung.signal('SIGCONT');

    // These requests were sent while the old leader hung.
    // The old leader must respond correctly, even if it does not know yet that another broker is now the leader.
    for (const reply of await Promise.all(reading)) expect(reply).toEqual(message(1, 'after'));
    expect(await cluster.get(3, '/consume?topic=test&partition=0&offset=0')).toEqual(message(0, 'before'));
  });
});

describe('the HTTP API when no replica can become the leader', { timeout: 120_000 }, () => {
  let cluster: Cluster;

  afterEach(() => cluster.destroy());

  test("produce returns 503 while the partition's only replica is down, and works again afterwards", async () => {
    cluster = await Cluster.start(3);
    const server = `--bootstrap-server=${cluster.address(1)}`;
    await command('topic', 'create', 'single', '--partitions=3', '--replication-factor=1', server);
    await cluster.end(2, 'SIGKILL');

    const responses = await Promise.all([
      fetch(`http://${cluster.address(1)}/produce`, { method: 'POST', body: '{"topic":"single","partition":1,"message":"x"}' }),
      fetch(`http://${cluster.address(3)}/consume?topic=single&partition=1&offset=0`),
    ]);

    for (const reply of responses) {
      expect([reply.status, reply.headers.get('retry-after')]).toEqual([503, '1']);
      expect(((await reply.json()) as { error: string }).error).toBe(
        'Partition single-1 has no leader: broker 2, which holds its only replica, is down. Nothing was changed; retry later. `kafka-lite-cluster topic recover` shows how to bring the partition back.',
      );
    }
    expect(await command('topic', 'describe', 'single', server)).toMatch(/ {2}1 +none +2 +.*NO LEADER.*down: 2\b/);
    expect(await cluster.post(3, '/produce', { topic: 'single', partition: 0, message: 'others work' })).toEqual(offset(0));
    await cluster.startBroker(2);
    await cluster.untilReady();
    expect(await cluster.post(1, '/produce', { topic: 'single', partition: 1, message: 'x' })).toEqual(offset(0));
  });

  test('while two of three brokers are down, produce fails, and no message is lost or duplicated', async () => {
    cluster = await Cluster.start(3);
    await cluster.post(1, '/create-topic', { topic: 'test', partitions: 3 });
    for (const partition of [0, 1, 2]) await cluster.post(1, '/produce', { topic: 'test', partition, message: 'before' });
    await Promise.all([cluster.end(2, 'SIGKILL'), cluster.end(3, 'SIGKILL')]);

    const produce = (partition: number) =>
      fetch(`http://${cluster.address(1)}/produce`, {
        method: 'POST',
        body: JSON.stringify({ topic: 'test', partition, message: 'during' }),
      });
    const [own, second, third] = await Promise.all([produce(0), produce(1), produce(2)]);

    // Broker 1 has appended the message and waits for its followers, so the message may still be committed.
    expect([own!.status, ((await own!.json()) as { code: string }).code]).toEqual([504, 'OUTCOME_UNKNOWN']);
    for (const reply of [second!, third!]) {
      expect([reply.status, reply.headers.get('retry-after')]).toEqual([503, '1']);
      // The broker may not have noticed yet that the metadata quorum is lost.
      expect(((await reply.json()) as { error: string }).error).toMatch(/a majority of its voters is down|Broker [23] .* does not respond/);
    }
    await eventually(
      async () => String(JSON.parse((await cluster.get(1, '/readyz')).body).trouble),
      (trouble) => trouble.includes('the cluster has no controller'),
    );

    await Promise.all([cluster.startBroker(2), cluster.startBroker(3)]);
    await waitUntilAllInSync(cluster);
    // After a 503 response, the message must not exist. After a 504 response, it may exist, but only once.
    for (const partition of [1, 2])
      expect(await cluster.post(1, '/produce', { topic: 'test', partition, message: 'after' })).toEqual(offset(1));
    const { body } = await cluster.post(2, '/produce', { topic: 'test', partition: 0, message: 'after' });
    expect(['{"offset":1}', '{"offset":2}']).toContain(body);
    expect(await cluster.get(3, '/consume?topic=test&partition=0&offset=0')).toEqual(message(0, 'before'));
  });

  test('if only one of three replicas is available, produce returns 503 and names the missing brokers', async () => {
    cluster = await Cluster.start(5);
    await cluster.post(4, '/create-topic', { topic: 'test', partitions: 1 });
    await cluster.post(4, '/produce', { topic: 'test', partition: 0, message: 'before' });
    await cluster.end(2, 'SIGKILL');
    await cluster.end(3, 'SIGKILL');
    await eventually(
      async () => JSON.parse((await cluster.get(4, '/readyz')).body).partitionsBelowMinIsr,
      (count) => count === 1,
    );

    const reply = await cluster.post(5, '/produce', { topic: 'test', partition: 0, message: 'x' });

    expect(reply.status).toBe(503);
    expect(JSON.parse(reply.body)).toEqual({
      error:
        'Partition test-0 has too few replicas in sync: brokers 2 and 3 are down; 1 of its 3 replicas is in sync, and 2 are needed to write. Nothing was changed; retry later.',
      code: 'NOT_ENOUGH_REPLICAS',
    });
    expect(
      await eventually(
        () => doctorProblems(cluster.address(4)),
        (lines) => lines.filter((line) => line.includes('is fenced')).length === 2,
      ),
    ).toEqual([
      'fail 1 partition has fewer replicas in sync than min.insync.replicas (test-0)',
      'fail broker 2 is fenced: it has stopped, or is still starting',
      'fail broker 3 is fenced: it has stopped, or is still starting',
      'warn 1 partition has out-of-sync replicas (test-0)',
      'warn the metadata quorum has no spare voter: 3 of its 5 voters are up',
    ]);
    await cluster.startBroker(2);
    const back = await eventually(
      () => cluster.post(5, '/produce', { topic: 'test', partition: 0, message: 'after' }),
      ({ status }) => status === 200,
    );
    expect(back).toEqual(offset(1));
  });
});

async function get(address: string, path: string): Promise<HttpResponse> {
  const response = await fetch(`http://${address}${path}`);
  return { status: response.status, body: await response.text() };
}

async function post(address: string, path: string, body: object): Promise<HttpResponse> {
  const response = await fetch(`http://${address}${path}`, { method: 'POST', body: JSON.stringify(body) });
  return { status: response.status, body: await response.text() };
}
