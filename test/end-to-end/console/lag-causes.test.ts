/** Real clients create each cause of lag at the same time. The HTTP API, `group describe`, `doctor` and the console must all name it. */
import { setTimeout as pause } from 'node:timers/promises';
import { type Consumer, type ConsumerRunConfig, Kafka, logLevel, Partitioners } from 'kafkajs';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { mainFile } from '#cli/testing.ts';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { run } from '../../support/processes.ts';
import { ConsoleBrowser, findAccessibilityProblems, hasChromium } from './console-browser.ts';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 120_000 });

/** Each group reads the topic with its own name. */
const groups = [
  { cause: 'no-members', title: 'No members', badge: 'No members', evidence: /has not read 9 offsets/ },
  { cause: 'open-transaction', title: 'Blocked by an open transaction', badge: 'Open transaction', evidence: /"forgotten" has been open/ },
  {
    cause: 'offline-partition',
    title: 'Offline partition',
    badge: 'Offline partition',
    evidence: /partition-\d has no leader.* on broker 3\./,
  },
  { cause: 'retention', title: 'About to lose records to retention', badge: 'Losing records', evidence: /keeps records for 1 h/ },
  { cause: 'throttled', title: 'Throttled by a quota', badge: 'Throttled', evidence: /consumer_byte_rate of 1.0 KiB\/s/ },
  { cause: 'rebalancing', title: 'Rebalancing again and again', badge: 'Keeps rebalancing', evidence: /rebalanced at least \d+ times/ },
  { cause: 'stuck', title: 'Restarts at the same offset', badge: 'Stuck', evidence: /started \d+ times at offset 0 of stuck-0/ },
  { cause: 'slow-or-hung', title: 'Slow or hung', badge: 'Slow or hung', evidence: /is at offset 3 of slow-or-hung-0/ },
  { cause: 'slow', title: 'Slower than the producers', badge: 'Too slow', evidence: /the group has lately read [\d.]+ records per second/ },
];

let cluster: BrokerProcesses;
let api: KafkaHttp;
let browser: ConsoleBrowser;
const stopped = Promise.withResolvers<void>();
let isStopped = false;
const loops: Promise<void>[] = [];
const clients: { disconnect(): Promise<void> }[] = [];

const kafka = (clientId: string) => new Kafka({ clientId, brokers: cluster.bootstrap.split(',').slice(0, 2), logLevel: logLevel.NOTHING });
const values = (count: number, value = 'order') => Array.from({ length: count }, () => ({ value }));

async function consume(name: string, config: ConsumerRunConfig = {}, maxBytes = 1_000_000): Promise<Consumer> {
  const consumer = kafka(name).consumer({ groupId: name, maxWaitTimeInMs: 200, maxBytes, sessionTimeout: 300_000 });
  clients.push(consumer);
  await consumer.subscribe({ topic: name, fromBeginning: true });
  await consumer.run({ autoCommitThreshold: 1, eachMessage: async () => {}, ...config });
  return consumer;
}

function repeat(everyMs: number, action: () => Promise<unknown>): void {
  const loop = async () => {
    while (!isStopped) await Promise.all([action(), Promise.race([pause(everyMs), stopped.promise])]);
  };
  loops.push(loop());
}

beforeAll(async () => {
  cluster = await BrokerProcesses.start(3);
  api = createClient(cluster.url(1));
  for (const name of [...groups.map(({ cause }) => cause), 'healthy']) {
    const layout = name === 'offline-partition' ? { partitions: 3, replicationFactor: 1 } : { partitions: 1 };
    await api.createTopic({ name, ...layout, ...(name === 'retention' && { config: { 'retention.ms': '3600000' } }) });
    const offsets = Array.from({ length: layout.partitions }, (_, partition) => ({ topic: name, partition, offset: 0 }));
    await api.commitGroupOffsets({ group: name, offsets });
  }
  const transactional = kafka('ledger').producer({
    transactionalId: 'forgotten',
    transactionTimeout: 600_000,
    createPartitioner: Partitioners.DefaultPartitioner,
  });
  const producer = kafka('shop').producer({ createPartitioner: Partitioners.DefaultPartitioner });
  clients.push(producer, transactional);
  await Promise.all([producer.connect(), transactional.connect()]);
  await (await transactional.transaction()).send({ topic: 'open-transaction', messages: values(1) });
  for (const topic of ['no-members', 'open-transaction', 'slow-or-hung', 'stuck']) await producer.send({ topic, messages: values(9) });
  await producer.send({ topic: 'rebalancing', messages: values(200) });
  await producer.send({ topic: 'retention', messages: [{ value: 'old', timestamp: String(Date.now() - 50 * 60_000) }] });
  for (let batch = 0; batch < 150; batch++) await producer.send({ topic: 'throttled', messages: values(1, 'x'.repeat(5_000)) });
  await command('quota', 'set', 'consumer_byte_rate=1024', '--client-id=throttled');
  await cluster.kill(3, 'SIGTERM');

  await Promise.all([
    // Commit whole batches, because a commit for each record is too slow on a busy machine.
    consume('healthy', { autoCommitThreshold: null }),
    consume('open-transaction'),
    consume('throttled', {}, 6_000),
    consume('slow', { eachMessage: () => (isStopped ? Promise.resolve() : pause(500)) }),
    consume('slow-or-hung', { eachMessage: async ({ message }) => (message.offset === '3' ? stopped.promise : undefined) }),
  ]);
  repeat(500, () => Promise.all(['slow', 'healthy'].map((topic) => producer.send({ topic, messages: values(10) }))));
  // This consumer crashes before it commits, and its supervisor starts it again.
  repeat(6_000, async () => (await consume('stuck', { autoCommit: false })).disconnect());
  // This one crashes as often, but commits a record each time.
  let offset = 0;
  repeat(6_000, async () => {
    const consumer = await consume('rebalancing', { autoCommit: false });
    await consumer.commitOffsets([{ topic: 'rebalancing', partition: 0, offset: String(++offset) }]);
    await consumer.disconnect();
  });
  if (hasChromium) browser = await ConsoleBrowser.launch();
});

afterAll(async () => {
  isStopped = true;
  stopped.resolve();
  await Promise.allSettled(loops);
  await command('quota', 'remove', '--client-id=throttled');
  await Promise.allSettled(clients.map((client) => client.disconnect()));
  await browser?.[Symbol.asyncDispose]();
  await cluster?.stop();
});

async function command(...args: string[]): Promise<string> {
  const { stdout, stderr } = await run(process.execPath, [mainFile, ...args, `--bootstrap-server=localhost:${cluster.port(1)}`]);
  return stdout + stderr;
}

const eventually = { timeout: 120_000, interval: 1_000 };

describe.each(groups)('a group with the cause $cause', ({ cause, title, evidence }) => {
  test('/v1 returns this cause of lag, with the facts that support it and a lag time above 0', async () => {
    await expect
      .poll(async () => (await api.getGroup({ group: cause })).causes[0], eventually)
      .toMatchObject({ cause, level: 'problem', title, evidence: expect.stringMatching(evidence) });
    expect((await api.getGroup({ group: cause })).lagSeconds).not.toBe(0);
  });

  test('`group describe` prints this cause of lag, and what to do next', async () => {
    const output = await command('group', 'describe', cause);

    expect(output).toMatch(`${title}: `);
    expect(output).toMatch(evidence);
    expect(output).toMatch('Next step: ');
  });

  test.skipIf(!hasChromium)('the console shows this cause of lag', async () => {
    const page = await browser.open(cluster.url(2, `/console/groups/${cause}`));
    const causes = page.getByRole('region', { name: 'Why the group is behind' });

    await causes.getByRole('heading', { name: title }).waitFor();

    expect(await causes.innerText()).toMatch(evidence);
    expect(/\bTo skip\b|Show the records from/.test(await causes.innerText())).toBe(cause === 'stuck');
    expect(await page.locator('.page-header .badge.good').count()).toBe(0);
    if (cause === 'stuck') expect(await findAccessibilityProblems(page)).toEqual([]);
    await page.close();
  });
});

test('a group that keeps up has a lag history, but no cause of lag', async () => {
  const { causes, history = [] } = await api.getGroup({ group: 'healthy', history: true });

  expect(causes).toEqual([]);
  expect(history.length).toBeGreaterThan(2);
});

test("`doctor` and `group list` print the cause of each group's lag", async () => {
  const [doctor, list] = await Promise.all([command('doctor'), command('group', 'list')]);

  for (const { cause, title } of groups) {
    expect(doctor).toMatch(`warn  Group ${cause}: ${title}. `);
    expect(list).toMatch(new RegExp(`^${cause} .* ${cause}$`, 'm'));
  }
  expect(doctor).not.toMatch('healthy');
});

test.skipIf(!hasChromium)('the list of groups in the console marks each group that is behind', async () => {
  const page = await browser.open(cluster.url(1, '/console/groups'));

  for (const { cause, badge } of groups)
    await page
      .getByRole('row')
      .filter({ has: page.getByRole('link', { name: cause, exact: true }) })
      .getByText(badge, { exact: true })
      .waitFor();
});
