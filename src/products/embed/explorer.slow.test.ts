/** Services and tests that misbehave. test/campaigns/explore has the services with bugs. */
import { setTimeout as pause } from 'node:timers/promises';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { expect, test, vi } from 'vitest';
import type { ExploreRun } from '#explore';
import type { KafkaCluster } from './kafka-cluster.ts';
import { startCluster } from './start-cluster.ts';

vi.setConfig({ testTimeout: 120_000 });

const topics = ['orders', 'invoices'];

async function startRelay({ brokers }: KafkaCluster, onRecord: (value: string) => unknown = () => {}) {
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
  const [consumer, producer] = [
    kafka.consumer({ groupId: 'relay' }),
    kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner }),
  ];
  await Promise.all([producer.connect(), consumer.subscribe({ topic: 'orders', fromBeginning: true })]);
  await consumer.run({
    async eachMessage({ message }) {
      await producer.send({ topic: 'invoices', messages: [{ value: message.value }] });
      await onRecord(String(message.value));
    },
  });
  return { stop: () => consumer.disconnect().then(() => producer.disconnect()) };
}

function relayTest(cluster: KafkaCluster, start: Parameters<ExploreRun['start']>[0] = () => startRelay(cluster)) {
  return async (run: ExploreRun) => {
    await run.start(start);
    await cluster.produce('orders', 'paid');
    expect(await cluster.records('invoices', { n: 1 })).toMatchObject([{ value: 'paid' }]);
  };
}

test('if a service throws while it starts, no fault is injected, and the cluster works afterwards', async () => {
  await using cluster = await startCluster({ topics });

  await expect(cluster.explore(relayTest(cluster, () => Promise.reject(new Error('no database'))))).rejects.toThrow(
    /fails without faults.*no database/s,
  );

  await cluster.produce('orders', ['a', 'a']);
  expect(await cluster.records('orders')).toHaveLength(2);
});

test('explore rejects a start function that does not return a way to stop the service', async () => {
  await using cluster = await startCluster({ topics });

  await expect(cluster.explore(relayTest(cluster, () => undefined as never))).rejects.toThrow('must be { stop }');
});

test('explore ends early if a service does not stop', async () => {
  await using cluster = await startCluster({ topics });

  await expect(cluster.explore((run) => run.start(() => () => new Promise(() => {})))).rejects.toThrow('The service does not stop');
});

test('if a test keeps state between runs, the error says so and blames no fault', async () => {
  await using cluster = await startCluster({ topics });
  let runs = 0;

  await expect(cluster.explore(() => expect(++runs).toBe(1))).rejects.toMatchObject({
    faults: [],
    message: expect.stringContaining('within the test'),
  });
});

test('if the service was started outside the test, explore tries only the faults that need no restart', async () => {
  await using cluster = await startCluster({ topics });
  const relay = await startRelay(cluster);
  await cluster.waitFor.group('relay', 'stable');

  const { survived, notTried } = await cluster
    .explore(async () => {
      await cluster.produce('orders', 'paid');
      expect(await cluster.records('invoices', { n: 1 })).toMatchObject([{ value: 'paid' }]);
    })
    .finally(relay.stop);

  expect(survived).toEqual(['duplicate:orders#1', 'session-expiry:orders-0@0', 'offset-gaps:orders']);
  expect(notTried.flatMap(({ fault, reason }) => (reason.includes('run.start()') ? fault : []))).toEqual([
    'restart',
    'redelivery',
    'downtime',
    'failed-write',
    'retriable-error',
    'second-instance',
    'handler-pause',
  ]);
});

test('after a failed commit, only the new instance gets the record again, even if the old one is slow to stop', async () => {
  await using cluster = await startCluster({ topics });
  const deliveries: number[] = [];
  const startSlowToStop = async (run: ExploreRun) => {
    const instance = run.fault === undefined ? undefined : deliveries.push(0) - 1;
    const relay = await startRelay(cluster, () => instance !== undefined && deliveries[instance]!++);
    return { stop: () => pause(500).then(relay.stop) };
  };

  await cluster.explore((run) => relayTest(cluster, () => startSlowToStop(run))(run), { fault: 'redelivery:orders-0@0' });

  expect(deliveries).toEqual([1, 1]);
});

test.each([
  { late: 'the broker sends it late', minBytes: 1_000, readMs: 0 },
  { late: 'the client reads it late', minBytes: 1, readMs: 300 },
])('a record is handled before the restart that repeats it, although $late', async ({ minBytes, readMs }) => {
  await using cluster = await startCluster({ topics });
  const exploring = cluster.explore(
    async (run) => {
      let handled = 0;
      await run.start(async () => {
        let isStopping = false;
        const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
        const consumer = kafka.consumer({ groupId: 'counter', minBytes, maxWaitTimeInMs: 500 });
        await consumer.subscribe({ topic: 'orders', fromBeginning: true });
        await consumer.run({
          eachBatchAutoResolve: false,
          async eachBatch({ batch, resolveOffset }) {
            if (readMs > 0) await pause(readMs);
            // Like the clients themselves, begin no record during a stop.
            if (isStopping) return;
            handled += batch.messages.length;
            resolveOffset(batch.lastOffset());
          },
        });
        return () => {
          isStopping = true;
          return consumer.disconnect();
        };
      });
      await cluster.produce('orders', 'paid');
      await cluster.waitFor.lag('counter', 0);
      expect(handled).toBe(1);
    },
    { fault: 'redelivery:orders-0@0' },
  );

  await expect(exploring).rejects.toMatchObject({
    faults: ['redelivery:orders-0@0'],
    message: expect.stringContaining('expected 2 to be 1'),
  });
});

test('topics that were created before the exploration exist in each run', async () => {
  await using cluster = await startCluster({ config: { 'auto.create.topics.enable': false } });
  await cluster.createTopics(topics);

  expect((await cluster.explore(relayTest(cluster), { fault: 'duplicate:orders#1' })).survived).toEqual(['duplicate:orders#1']);
});

test('an injected duplicate is not confused with an identical record that the service writes for later input', async () => {
  await using cluster = await startCluster({ topics });
  const values = ['on', 'off', 'on'];
  const stepwise = async (run: ExploreRun) => {
    await run.start(() => startRelay(cluster));
    for (const [index, value] of values.entries()) {
      await cluster.produce('orders', value);
      expect((await cluster.records('invoices', { n: index + 1 })).map((record) => record.value)).toEqual(values.slice(0, index + 1));
    }
  };

  expect(await cluster.explore(stepwise, { fault: 'duplicate:orders#1' })).toMatchObject({ survived: ['duplicate:orders#1'] });
});

test('a fault whose record does not exist is an error', async () => {
  await using cluster = await startCluster({ topics });

  await expect(cluster.explore(relayTest(cluster), { fault: 'failed-write:invoices#2' })).rejects.toThrow(
    'It has failed-write:invoices#1.',
  );
});

test('a test without a service fails, because no fault can be tried', async () => {
  await using cluster = await startCluster({ topics });

  await expect(cluster.explore(() => cluster.produce('orders', 'paid'))).rejects.toThrow(
    /^No fault could be judged.*no service has fetched/s,
  );
});

test('a service may take more than a minute to start', { timeout: 300_000 }, async () => {
  await using cluster = await startCluster({ topics });
  const delaysMs = [65_000];
  const start = () => pause(delaysMs.pop() ?? 0).then(() => startRelay(cluster));

  expect((await cluster.explore(relayTest(cluster, start), { fault: 'restart:orders#1' })).survived).toHaveLength(1);
});

/** An API that writes each order before it responds. */
async function startApi({ brokers }: KafkaCluster, api: { place?(order: string): Promise<boolean> }) {
  const producer = new Kafka({ brokers, logLevel: logLevel.NOTHING }).producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  api.place = (value) => producer.send({ topic: 'orders', messages: [{ value }] }).then(Boolean, () => false);
  return () => producer.disconnect();
}

test.each([
  { attempts: 1, survived: ['retriable-error:orders#1'] },
  { attempts: 100, survived: ['failed-write:orders#1', 'retriable-error:orders#1'] },
])('an API that reports a failed write is not blamed, if the test makes $attempts attempts', async ({ attempts, survived }) => {
  await using cluster = await startCluster({ topics });
  const placing = async (run: ExploreRun) => {
    const api: Parameters<typeof startApi>[1] = {};
    await run.start(() => startApi(cluster, api));
    for (let left = attempts; !(await api.place!('tea')); await pause(100)) expect(--left).toBeGreaterThan(0);
    expect(await cluster.records('orders', { n: 1 })).toHaveLength(1);
  };

  expect(await cluster.explore(placing)).toMatchObject({ survived });
});

test.each([
  { fault: 'retriable-error:orders#1', error: 'NOT_ENOUGH_REPLICAS' },
  { fault: 'lost-response:orders#1', error: 'REQUEST_TIMED_OUT' },
])('with $fault, a producer with acks=1 gets $error, as one with acks=all does', async ({ fault, error }) => {
  await using cluster = await startCluster({ topics });
  const errors: unknown[] = [];
  const placing = async (run: ExploreRun) => {
    const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner, retry: { retries: 0 } });
    await run.start(() => producer.connect().then(() => () => producer.disconnect()));
    const place = () => producer.send({ topic: 'orders', acks: 1, messages: [{ value: 'tea' }] });
    await place().catch((failure: { cause?: { type?: string } }) => {
      errors.push(failure.cause?.type);
      // Retry only a write that has certainly failed, to avoid a duplicate.
      return failure.cause?.type === 'NOT_ENOUGH_REPLICAS' ? place() : undefined;
    });
    expect(await cluster.records('orders', { n: 1 })).toHaveLength(1);
  };

  await cluster.explore(placing, { fault, guarantee: 'exactly-once' });

  expect(errors).toEqual([error]);
});

test('a report shows what the service has printed about the fault, but not its usual errors', async () => {
  await using cluster = await startCluster({ topics });
  const printing = vi.spyOn(console, 'error').mockImplementation(() => {});
  const saving = async (run: ExploreRun) => {
    const saved = run.database(new Set<string>());
    const save = async (order: string) => saved.add(order);
    console.error('the test says hello');
    await relayTest(cluster, () => {
      console.error(`no cache at ${Date.now()}`);
      return startRelay(cluster, (order) => save(order).catch(({ code }) => console.error(`dropped ${order}: ${code}`)));
    })(run);
    expect(saved.size).toBe(1);
  };

  await expect(cluster.explore(saving, { fault: 'database-outage:orders#1' })).rejects.toThrow(
    /\nThe last lines of output that look like errors:\n {2}dropped paid: ECONNREFUSED$/,
  );
  expect(console.error).toBe(printing);
  printing.mockRestore();
});

test('a second instance that cannot start is no bug', async () => {
  await using cluster = await startCluster({ topics });
  let isRunning = false;
  const start = async () => {
    if (isRunning) throw new Error('the port is in use');
    const relay = await startRelay(cluster);
    isRunning = true;
    return () => relay.stop().then(() => (isRunning = false));
  };

  await expect(cluster.explore(relayTest(cluster, start), { fault: 'second-instance:orders#1' })).rejects.toMatchObject({
    faults: [],
    message: expect.stringContaining('a second instance cannot run beside the first: the port is in use'),
  });
});

test('an added partition is gone after its run', async () => {
  await using cluster = await startCluster({ topics });
  const twoOrders = async (run: ExploreRun) => {
    await run.start(() => startRelay(cluster));
    await cluster.produce('orders', ['a', 'b']);
    expect(await cluster.records('invoices', { n: 2 })).toMatchObject([{ value: 'a' }, { value: 'b' }]);
  };

  await cluster.explore(twoOrders, { fault: 'added-partition:orders#2' });

  await expect(cluster.produce('orders', { value: 'c', partition: 1 })).rejects.toThrow('has no partition 1');
});

test('a test that uses a fixed sleep still passes when a fault delays the service', async () => {
  await using cluster = await startCluster({ topics });
  const pausing = async (run: ExploreRun) => {
    const relayed = new Set<string>();
    await run.start(() => startRelay(cluster, (value) => relayed.add(value)));
    await cluster.waitFor.group('relay', 'stable');
    await cluster.produce('orders', 'paid');
    await pause(200);
    expect([...relayed]).toEqual(['paid']);
  };

  expect((await cluster.explore(pausing, { fault: 'failed-write:invoices#1' })).survived).toHaveLength(1);
});

test('an uncaught error after a fault counts as a crash of the service, and the service is restarted', async () => {
  await using cluster = await startCluster({ topics });
  let starts = 0;
  const crashing = async (run: ExploreRun) => {
    let handled = 0;
    starts = 0;
    const onRecord = () => ++handled === 2 && void Promise.reject(new Error('seen before'));
    await relayTest(cluster, () => {
      starts++;
      return startRelay(cluster, onRecord);
    })(run);
  };

  expect((await cluster.explore(crashing, { fault: 'duplicate:orders#1' })).summary).toMatch(
    /passed with 1 fault.*only after .* which had crashed/s,
  );
  expect(starts).toBe(2);
});

/** A test with its own producer. It polls until a relay has seen the order once, and calls `wait` before its assertion. */
function ownClientTest(cluster: KafkaCluster, { hasBug, wait }: { hasBug: boolean; wait: () => unknown }) {
  return async (run: ExploreRun) => {
    const seen: string[] = [];
    await run.start(() => startRelay(cluster, (order) => (hasBug || !seen.includes(order)) && seen.push(order)));
    const producer = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING }).producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: 'paid' }] }).finally(() => producer.disconnect());
    await vi.waitFor(() => expect(seen).not.toEqual([]), { timeout: 30_000, interval: 5 });
    await wait();
    expect(seen).toEqual(['paid']);
  };
}

test.each([{}, { inputs: ['orders'] }])(
  'with %j, a test that ends at the first right result does not survive a redelivery',
  async (options) => {
    await using cluster = await startCluster({ topics });

    const exploring = cluster.explore(ownClientTest(cluster, { hasBug: true, wait() {} }), { ...options, fault: 'redelivery:orders-0@0' });

    await expect(exploring).rejects.toMatchObject({
      verdict: 'not-judged',
      message: expect.stringMatching(
        /Not judged: redelivery:orders-0@0 .* add: await cluster\.(waitFor\.lag\('relay', 0\)|records\('orders'\))/,
      ),
    });
  },
);

test('a test with its own producer gets the same faults as with produce, and the advised line finds its bug', async () => {
  await using cluster = await startCluster({ topics });
  const explore = (hasBug: boolean) =>
    cluster.explore(ownClientTest(cluster, { hasBug, wait: () => cluster.waitFor.lag('relay', 0) }), { inputs: ['orders'] });

  expect((await explore(false)).survived).toEqual((await cluster.reset().then(() => cluster.explore(relayTest(cluster)))).survived);
  await cluster.reset();
  await expect(explore(true)).rejects.toMatchObject({ verdict: 'bug', faults: ['redelivery:orders-0@0'] });
});

test('a service whose handler has crashed is not blamed if its stop function waits for that handler', async () => {
  await using cluster = await startCluster({ topics });
  const crashing = async (run: ExploreRun) => {
    const saved = run.database(new Set<string>());
    const save = (order: string) => new Promise((resolve) => setImmediate(() => resolve(saved.add(order))));
    await relayTest(cluster, () => startRelay(cluster, save))(run);
    expect(saved.size).toBe(1);
  };

  expect((await cluster.explore(crashing, { fault: 'database-outage:orders#1' })).summary).toMatch(
    /passed with 1 fault.*only after .* which had crashed/s,
  );
});

test('a service that still calls its database after the test does not survive, although it has committed', async () => {
  await using cluster = await startCluster({ topics });
  const committingEarly = async (run: ExploreRun) => {
    const saved: string[] = [];
    const database = run.database(saved);
    let saving: Promise<unknown> = Promise.resolve();
    await run.start(async () => {
      const relay = await startRelay(cluster, (order) => void (saving = saving.then(() => pause(900)).then(() => database.push(order))));
      return () => relay.stop().then(() => saving);
    });
    await cluster.produce('orders', 'paid');
    await cluster.waitFor.lag('relay', 0);
    await vi.waitFor(() => expect(saved).toEqual(['paid']), { timeout: 30_000, interval: 5 });
  };

  await expect(cluster.explore(committingEarly, { fault: 'duplicate:orders#1' })).rejects.toThrow('still at work when the test ended');
});

/** Handles records in a loop that an error ends. kafkajs fetches ahead, and the loop commits by itself. */
async function startLoop({ brokers }: KafkaCluster, groupId: string, topic: string, handle: (value: string) => unknown, commits = true) {
  const consumer = new Kafka({ brokers, logLevel: logLevel.NOTHING }).consumer({ groupId });
  const ended = Promise.withResolvers<string>();
  let loop: Promise<unknown> = Promise.resolve();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    autoCommit: false,
    async eachMessage({ partition, message }) {
      const commit = async () => commits && consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }]);
      loop = loop.then(() => handle(String(message.value))).then(commit);
      loop.catch((error) => ended.resolve(String(error)));
    },
  });
  return { stop: () => consumer.disconnect(), ended: ended.promise };
}

test.each([
  {
    exits: false,
    result: /^The test passes without faults, but fails if the database .*once, and not committed.*must also end the process/s,
  },
  { exits: true, result: /^The test passed .*orders#1, .*only after explore had restarted the service, which had crashed/s },
])('if an outage ends the loop of a consumer, the report says so (its process exits: $exits)', async ({ exits, result }) => {
  await using cluster = await startCluster({ topics });
  const saving = async (run: ExploreRun) => {
    const saved = run.database(new Set<string>());
    await run.start(async () => {
      const { stop, ended } = await startLoop(cluster, 'archive', 'orders', (order) => saved.add(order));
      return { stop, ...(exits && { exited: ended }) };
    });
    await cluster.produce('orders', 'paid');
    await cluster.waitFor.lag('archive', 0);
    expect(saved.size).toBe(1);
  };

  const exploring = cluster.explore(saving, { fault: 'database-outage:orders#1' });

  expect(await exploring.then(({ summary }) => summary).catch(({ message }) => message)).toMatch(result);
});

test('a group that never commits is not taken for a dead consumer', async () => {
  await using cluster = await startCluster({ topics });
  const caching = async (run: ExploreRun) => {
    const cache = run.database(new Set<string>());
    const remember = async (order: string) => cache.add(order);
    await run.start(() => startLoop(cluster, 'prices', 'orders', () => {}, false));
    await relayTest(cluster, () => startRelay(cluster, (order) => remember(order).catch(() => {})))(run);
  };

  expect((await cluster.explore(caching, { fault: 'database-outage:orders#1' })).survived).toHaveLength(1);
});

test('a service that retries only after 20 s is neither blamed nor restarted', async () => {
  await using cluster = await startCluster({ topics });
  const saving = async (run: ExploreRun) => {
    const saved = run.database(new Set<string>());
    const save = async (order: string) => saved.add(order);
    const saveLater = (order: string) => pause(20_000).then(() => save(order));
    await run.start(() => startLoop(cluster, 'archive', 'orders', (order) => save(order).catch(() => saveLater(order))));
    await cluster.produce('orders', 'paid');
    await cluster.waitFor.lag('archive', 0);
    expect(saved.size).toBe(1);
  };

  expect((await cluster.explore(saving, { fault: 'database-outage:orders#1' })).summary).toMatch(
    /\n {2}database-outage:orders#1, but the database failed for at most 1\.5 s$/,
  );
});

test.each([true, false])('a wait for the first group also covers a slow second one (it commits: %s)', async (commits) => {
  await using cluster = await startCluster({ topics });
  const mailing = async (run: ExploreRun) => {
    const mails: string[] = [];
    await run.start(() => startRelay(cluster));
    await run.start(() => startLoop(cluster, 'mailer', 'invoices', (invoice) => pause(1_500).then(() => mails.push(invoice)), commits));
    await cluster.produce('orders', 'paid');
    await cluster.waitFor.lag('relay', 0);
    await vi.waitFor(() => expect(mails).not.toEqual([]), { timeout: 30_000 });
    expect(mails).toEqual(['paid']);
  };

  await expect(cluster.explore(mailing, { fault: 'duplicate:orders#1' })).rejects.toMatchObject({ verdict: 'bug' });
});

test("a relay is not blamed for the repeats that the test's own consumer gets, also without the option inputs", async () => {
  await using cluster = await startCluster({ topics });
  const reading = async (run: ExploreRun) => {
    const invoices: string[] = [];
    await run.start(() => startRelay(cluster));
    const { stop } = await startLoop(cluster, 'test', 'invoices', (invoice) => invoices.push(invoice));
    await cluster.produce('orders', 'paid');
    await cluster.waitFor.lag('relay', 0);
    await cluster.waitFor.lag('test', 0).finally(stop);
    expect(invoices).toEqual(['paid']);
  };

  await expect(cluster.explore(reading, { fault: 'duplicate:orders#1' })).rejects.toMatchObject({
    verdict: 'not-judged',
    message: expect.stringContaining("read with await cluster.records('invoices')"),
  });
});

test.each([
  { fault: 'redelivery:orders-0@0', result: /^The test passed with 1 fault/ },
  { fault: 'duplicate:orders#1', result: /Not judged: .* a consumer of orders may be its own/ },
])("with $fault, a listener of the test is not blamed for reading the service's input", async ({ fault, result }) => {
  await using cluster = await startCluster({ topics });
  const watching = async (run: ExploreRun) => {
    const orders: string[] = [];
    await run.start(() => startRelay(cluster));
    // The Java module names such groups.
    await run.start(async () => ({ ...(await startLoop(cluster, 'test', 'orders', (order) => orders.push(order))), testGroups: ['test'] }));
    await cluster.produce('orders', 'paid');
    await cluster.waitFor.lag('test', 0);
    await cluster.waitFor.lag('relay', 0);
    expect(orders).toEqual(['paid']);
  };

  const exploring = cluster.explore(watching, { fault });

  expect(await exploring.then(({ summary }) => summary).catch(({ message }) => message)).toMatch(result);
});

test('a restart comes after its record, although the consumer holds its fetch for more bytes', async () => {
  await using cluster = await startCluster({ topics });
  const counts: number[] = [];
  const counting = async (run: ExploreRun) => {
    counts.length = 0;
    await run.start(async () => {
      const instance = counts.push(0) - 1;
      const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
      const consumer = kafka.consumer({ groupId: 'counter', minBytes: 100_000, maxWaitTimeInMs: 3_000 });
      await consumer.subscribe({ topic: 'orders', fromBeginning: true });
      await consumer.run({ eachMessage: async () => void counts[instance]!++ });
      return () => consumer.disconnect();
    });
    await cluster.produce('orders', ['a', 'b']);
    await cluster.waitFor.lag('counter', 0);
  };

  await cluster.explore(counting, { fault: 'restart:orders#1' });

  expect(counts).toEqual([1, 1]);
});

test("the summary says that a restart in the test's process keeps global variables", async () => {
  await using cluster = await startCluster({ topics });

  expect((await cluster.explore(relayTest(cluster), { fault: 'redelivery:orders-0@0' })).summary).toMatch(
    /\n {2}redelivery:orders-0@0, but the new instance kept the global variables$/,
  );
});

test('a mistyped input topic is an error', async () => {
  await using cluster = await startCluster({ topics });

  await expect(cluster.explore(relayTest(cluster), { inputs: ['odrers'] })).rejects.toThrow('the test has no such topic');
});

test('a second exploration of the same cluster at the same time is refused', async () => {
  await using cluster = await startCluster({ topics });

  await expect(cluster.explore(() => cluster.explore(() => {}))).rejects.toThrow('another test is being explored');
});
