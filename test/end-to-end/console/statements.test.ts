/** The console states only what the brokers have said. */
import { Kafka, logLevel } from 'kafkajs';
import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type KafkaCluster, startCluster } from '#embed';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { ConsoleBrowser, hasChromium } from './console-browser.ts';

const eventually = { timeout: 60_000 };

describe.skipIf(!hasChromium)('the statements of the console', { timeout: 180_000 }, () => {
  let cluster: KafkaCluster;
  let api: KafkaHttp;
  let kafka: Kafka;
  let browser: ConsoleBrowser;
  let page: Page;

  const urlOf = (broker: number) => `http://localhost:${cluster.ports[broker - 1]}`;
  const open = async (path: string, { broker = 1, width = 1280 } = {}) => {
    page = await browser.open(`${urlOf(broker)}/console${path}`, { viewport: { width, height: 800 } });
  };
  const problem = (text: string) => page.getByRole('region', { name: 'Problems' }).getByRole('listitem').filter({ hasText: text });

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([startCluster({ brokers: 4 }), ConsoleBrowser.launch()]);
    api = createClient(urlOf(1));
    kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING, retry: { retries: 8 } });
    await api.createTopic({ name: 'orders', partitions: 3, replicationFactor: 3 });
    await api.writeRecords({ topic: 'orders', records: Array.from({ length: 33 }, (_, value) => ({ partition: value % 3, value })) });
    for (const group of ['billing', 'mail'])
      await api.commitGroupOffsets({ group, offsets: [{ topic: 'orders', partition: 0, offset: 11 }] });
    // The first request builds the console.
    await fetch(`${urlOf(1)}/console/`);
  }, 180_000);

  afterEach(async () => {
    await page?.context().close();
    expect(browser.errors).toEqual([]);
  });

  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await cluster?.close();
  });

  test("two refusals with the same error code get two cards, each with the broker's reason", async () => {
    const config = { 'cleanup.policy': 'compact', 'confluent.value.schema.validation': 'true' };
    await api.createTopic({ name: 'checked', partitions: 1, config });
    const producer = kafka.producer();
    await producer.connect();
    for (const key of [null, 'alice'])
      await expect(producer.send({ topic: 'checked', messages: [{ key, value: 'tea' }] })).rejects.toThrow();
    await producer.disconnect();

    await open('/clients');

    await problem('must have a key').waitFor(eventually);
    expect(await problem('schema').innerText()).not.toMatch(/compact|with a key/);
  });

  test('a transaction that has timed out is not blamed on a second producer', async () => {
    const producer = kafka.producer({ transactionalId: 'slow', transactionTimeout: 1_000 });
    await producer.connect();
    const transaction = await producer.transaction();
    await api.createTopic({ name: 'ledger', partitions: 1 });
    await transaction.send({ topic: 'ledger', messages: [{ value: 'paid' }] });
    await expect.poll(async () => (await api.getTransaction({ transactionalId: 'slow' })).state, eventually).toBe('CompleteAbort');
    await expect(transaction.commit()).rejects.toThrow();
    await producer.disconnect();

    await open('/clients');

    await problem("The broker's reason: the transaction of transactional id slow timed out or was aborted").waitFor(eventually);
  });

  test('a reset of all topics includes the partitions without a commit, and the preview says what they skip', async () => {
    await open('/groups/billing');
    await page.getByRole('button', { name: 'Reset offsets', exact: true }).click(eventually);

    await page.getByLabel('New position').selectOption('latest');
    await page.getByText('The group skips up to 22 records.').waitFor();
    await page.getByRole('row', { name: /^orders-1 No commit 11 Skips up to 11/ }).waitFor();
    await page.getByLabel('New position').selectOption('earliest');
    await page.getByText('reads up to 11 records again, and reads 2 partitions without a commit from the start').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Reset offsets' }).click();

    await page.getByText('Reset 3 offsets').waitFor();
    expect((await api.getGroup({ group: 'billing' })).lag).toBe(33);
  });

  test('after a commit has overtaken the preview of a reset, the dialog shows the new preview and can reset', async () => {
    const commit = (offset: number) => api.commitGroupOffsets({ group: 'audit', offsets: [{ topic: 'orders', partition: 0, offset }] });
    await commit(3);
    await open('/groups/audit');
    await page.getByRole('button', { name: 'Reset offsets', exact: true }).click(eventually);
    const confirm = page.getByRole('dialog').getByRole('button', { name: 'Reset offsets' });
    await page.getByText('reads up to 3 records again').waitFor();

    await commit(4);
    await confirm.click();

    await page.getByText('If a consumer still commits, stop it first').waitFor();
    await page.getByText('reads up to 4 records again').waitFor();
    await confirm.click();
    await page.getByText('Reset 3 offsets').waitFor();
  });

  test('the reset dialog names a partition without a leader after one retry, and so does the list of records', async () => {
    await api.createTopic({ name: 'single', partitions: 4, replicationFactor: 1 });
    const { partition } = (await api.listPartitions({ topic: 'single' })).partitions.find(({ leader }) => leader === 3)!;
    await api.commitGroupOffsets({ group: 'offline', offsets: [{ topic: 'single', partition, offset: 0 }] });
    await cluster.broker(3).stop();
    onTestFinished(async () => {
      await cluster.broker(3).start();
      await api.deleteTopic({ topic: 'single' });
    });
    await open('/groups/offline');
    let requests = 0;
    page.on('request', (request) => (requests += Number(request.url().includes('/offsets/reset'))));

    await page.getByRole('button', { name: 'Reset offsets', exact: true }).click(eventually);

    await page.getByRole('dialog').getByText(`Partition single-${partition} has no leader`).waitFor({ timeout: 120_000 });
    expect(requests).toBeLessThanOrEqual(2);
    await open('/topics/single');
    await page.getByText(`This list waits for partitions without a leader: ${partition}`).waitFor({ timeout: 120_000 });
  });

  test('the page of a topic that was created again does not keep the records of the deleted topic', async () => {
    const create = (value: string) =>
      api.createTopic({ name: 'again', partitions: 1 }).then(() => api.writeRecords({ topic: 'again', records: { value } }));
    await create('of the first topic');
    await open('/topics/again');
    await page.getByText('of the first topic').waitFor(eventually);
    // Hold back the page's polls, so that it does not see the moment without a topic.
    const replaced = Promise.withResolvers<void>();
    await page.route('**/topics/again?*', (route) => replaced.promise.then(() => route.continue()).catch(() => {}));

    await api.deleteTopic({ topic: 'again' });
    await create('of the second topic');
    replaced.resolve();

    await page.getByText('of the second topic').waitFor(eventually);
    expect(await page.getByText('of the first topic').count()).toBe(0);
  });

  test('the offsets of a topic are shown as an upper bound of its records', async () => {
    await open('/topics');

    await page.getByRole('columnheader', { name: 'Records (max)' }).waitFor();
    await page.getByRole('link', { name: 'orders' }).click();
    await page.getByText('up to 33 records').waitFor();
  });

  test('the live view is behind if later offsets exist, and not because a timestamp is old', async () => {
    await api.createTopic({ name: 'live', partitions: 1 });
    const write = (timestamp: number) => api.writeRecords({ topic: 'live', records: { value: 'paid', timestamp } });
    await open('/topics/live?from=live');
    await page.getByText('Live', { exact: true }).waitFor(eventually);

    for (const timestamp of [Date.now(), Date.now() - 86_400_000]) await write(timestamp);

    await page.getByText('2 received').waitFor();
    expect(await page.getByText(/behind/).count()).toBe(0);
    const { partitions } = await api.listPartitions({ topic: 'live' });
    const json = { partitions: [{ ...partitions[0], latestOffset: 100_000, lastStableOffset: 100_000 }] };
    await page.route('**/topics/live/partitions*', (route) => route.fulfill({ json }));
    const writeAndRead = () => write(Date.now()).then(() => page.locator('.list-status').innerText());
    await expect.poll(writeAndRead, { ...eventually, interval: 500 }).toMatch(/99,\d+ offsets behind in partition 0/);
  });

  test("at 375 px, a group's lag, the new offsets and the number of a broker are on the screen", async () => {
    const expectOnScreen = async (element: Locator) => {
      const { x, width } = (await element.boundingBox())!;
      expect([x >= 0, x + width <= 375], await element.innerText()).toEqual([true, true]);
    };
    const header = (name: string) => page.getByRole('columnheader', { name, exact: true });

    await open('/groups', { width: 375 });
    await page.getByRole('link', { name: 'mail' }).waitFor();
    await expectOnScreen(header('Lag'));
    await page.getByRole('link', { name: 'mail' }).click();
    await page.getByRole('button', { name: 'Reset offsets', exact: true }).click();
    await expectOnScreen(header('New'));
    await page.goto(`${urlOf(1)}/console/cluster`);
    await page.getByRole('button', { name: 'Inject failure into broker 2' }).scrollIntoViewIfNeeded();
    await expectOnScreen(page.getByRole('region', { name: 'Brokers' }).getByRole('cell', { name: '2', exact: true }).first());
  });

  test('a broker that was slowed down is shown as delayed on each page, without the advice to start it', async () => {
    const { controller } = await api.getHealth();
    const slow = controller === 3 ? 2 : 3;
    await open('/cluster');

    cluster.broker(slow).slow(10_000);

    try {
      await page.getByText('It was slowed down on purpose').waitFor(eventually);
      await page.getByRole('row', { name: new RegExp(`^${slow} Delayed by 10`) }).waitFor(eventually);
      expect(await page.getByRole('region', { name: 'Failures' }).innerText()).not.toMatch(/Start it|has stopped/);
      await page.getByText(`2 of its 3 voters are up. Broker ${slow} was slowed down on purpose`).waitFor(eventually);
      await page.getByRole('link', { name: 'Overview' }).click();
      await page
        .getByRole('listitem')
        .filter({ hasText: `Broker ${slow} Delayed by 10` })
        .waitFor(eventually);
    } finally {
      cluster.broker(slow).heal();
    }
    await expect.poll(async () => (await api.getHealth()).level, eventually).not.toBe('fail');
  });

  test('while the controller stops cleanly, no broker advises to start a majority of the voters', async () => {
    const controller = (await api.getHealth()).controller!;
    const problems: { kind: string; advice: string | null }[] = [];
    let isStopped = false;
    const watching = [1, 2, 3, 4].map(async (id) => {
      const client = createClient(urlOf(id), { retryTimeoutMs: 0 });
      for (let last = false; !last;) {
        last = isStopped;
        problems.push(
          ...(await client.getHealth().then(
            (health) => health.problems,
            () => [],
          )),
        );
      }
    });

    await cluster.broker(controller).stop();
    await expect.poll(async () => (await createClient(urlOf((controller % 4) + 1)).getHealth()).controller, eventually).not.toBeNull();
    isStopped = true;
    await Promise.all(watching);

    await cluster.broker(controller).start();
    expect(problems.map(({ kind }) => kind)).toContain('broker-down');
    expect(problems.filter(({ advice }) => advice?.includes('Start a majority'))).toEqual([]);
  });

  test("after the page's own broker is retired, the page shows one error, with links to the other brokers", async () => {
    await open('/cluster', { broker: 4 });
    await page.getByRole('row', { name: /^4 Running/ }).waitFor(eventually);

    await api.retireBroker({ broker: 4 });

    await page.getByText('Cannot load the cluster.').waitFor({ timeout: 120_000 });
    expect(await page.locator('.notice.bad').allInnerTexts()).toEqual([expect.stringMatching(/retired.*continue on broker 1/)]);
  });
});
