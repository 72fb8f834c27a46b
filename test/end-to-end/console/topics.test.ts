import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import kafkajs from 'kafkajs';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { ConsoleBrowser, findAccessibilityProblems, hasChromium } from './console-browser.ts';

const longName = `${'long-'.repeat(48)}name.eu`;

let cluster: BrokerProcesses;
let browser: ConsoleBrowser;
let api: KafkaHttp;

beforeAll(async () => {
  cluster = await BrokerProcesses.start(3);
  browser = await ConsoleBrowser.launch();
  api = createClient(cluster.url(1));
});

afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await cluster?.stop();
});

function open(path: string): Promise<Page> {
  return browser.open(cluster.url(1, `/console${path}`));
}

async function expectNoProblems(page: Page): Promise<void> {
  expect(await findAccessibilityProblems(page)).toEqual([]);
  expect(browser.errors).toEqual([]);
}

/** The texts in the row of a table that contains a link with this name. */
async function rowOf(page: Page, name: string): Promise<string[]> {
  const row = page.getByRole('row').filter({ has: page.getByRole('link', { name, exact: true }) });
  return (await row.getByRole('cell').allInnerTexts()).map((text) => text.trim());
}

async function settingOf(topic: string, name: string): Promise<unknown> {
  const { config: settings } = await api.getTopicConfig({ topic });
  return settings.find((setting) => setting.name === name);
}

// The tests use the topics of the previous ones.
describe.skipIf(!hasChromium)('topics in the web console', { timeout: 120_000 }, () => {
  test('the console of a cluster without topics shows three commands that create, write and read a topic', async () => {
    const page = await open('/topics');
    await page.getByRole('heading', { name: 'There are no topics yet' }).waitFor();
    await expectNoProblems(page);

    const commands = await page.locator('.command code').allInnerTexts();
    // Distributions such as Ubuntu 22.04 have a curl without this option.
    expect(commands.join('\n')).not.toContain('--json');
    const results = [];
    for (const command of commands) results.push(JSON.parse((await promisify(execFile)('sh', ['-c', command])).stdout));

    expect(results[2].records).toMatchObject([{ key: 'alice', value: { item: 'tea' } }]);
    await page.getByRole('link', { name: 'orders' }).waitFor();
  });

  test('the form for a new topic validates the input while the user types, and accepts durations in words', async () => {
    const page = await open('/topics');
    await page.getByRole('button', { name: 'Create topic' }).click();
    const dialog = page.getByRole('dialog');
    const create = dialog.getByRole('button', { name: 'Create topic' });

    await dialog.getByLabel('Name').fill('orders');
    await dialog.getByText('Topic orders already exists.').waitFor();
    expect(await create.isDisabled()).toBe(true);
    await expectNoProblems(page);
    await dialog.getByLabel('Name').fill('payments');
    await dialog.getByLabel('Partitions').fill('2');
    await dialog.getByLabel('retention.ms').fill('12 hours');
    await dialog.getByText('more settings').click();
    await dialog.getByLabel('compression.type').selectOption('zstd');
    await create.click();

    await page.getByRole('heading', { name: 'payments' }).waitFor();
    await page.getByText('Keeps records for 12 hours').waitFor();
    expect(await api.getTopic({ topic: 'payments' })).toMatchObject({ partitions: 2, replicationFactor: 3 });
    expect(await settingOf('payments', 'compression.type')).toMatchObject({ value: 'zstd' });
  });

  test('partitions show their leader, offsets and rate, and groups show their lag', async () => {
    await api.writeRecords({ topic: 'payments', records: Array.from({ length: 10 }, () => ({ value: 'paid', partition: 1 })) });
    await api.commitGroupOffsets({ group: 'billing', offsets: [{ topic: 'payments', partition: 1, offset: 4 }] });
    const page = await open('/topics/payments/partitions');

    await page.getByRole('row').nth(2).waitFor();
    await api.writeRecords({ topic: 'payments', records: [{ value: 'paid', partition: 1 }] });

    await expect.poll(() => rowOf(page, '1'), { timeout: 20_000 }).toMatchObject({ 3: '0', 4: '11', 5: expect.stringMatching(/^0\.\d$/) });
    expect((await rowOf(page, '1'))[1]).toMatch(/^Broker [123]$/);
    await expectNoProblems(page);
    await page.getByRole('link', { name: 'Groups' }).last().click();
    await page.getByRole('link', { name: 'billing' }).waitFor();
    expect(await rowOf(page, 'billing')).toMatchObject({ 0: 'billing', 1: '7', 3: 'Empty', 4: '0' });
    await expectNoProblems(page);
  });

  test("the topic list shows a rate from the broker's history until the page has measured the rate itself", async () => {
    const page = await browser.open('about:blank');
    // The page measures the rate from these totals.
    await page.route(/totals=true/, () => {});
    await api.createTopic({ name: 'clicks', partitions: 1 });
    await api.writeRecords({ topic: 'clicks', records: Array.from({ length: 100 }, () => ({ value: 'click' })) });
    await expect
      .poll(async () => (await api.getHistory({ seconds: 10 })).topics.map(({ topic }) => topic), { timeout: 5_000 })
      .toContain('clicks');

    await page.goto(cluster.url(1, '/console/topics'));

    await expect.poll(async () => Number((await rowOf(page, 'clicks'))[3]), { timeout: 10_000 }).toBeGreaterThan(0);
    await api.deleteTopic({ topic: 'clicks' });
    await page.close();
  });

  test('the console validates a topic setting before saving, says which records it will delete, and can reset it', async () => {
    const page = await open('/topics/payments/settings');
    const change = () => page.getByRole('button', { name: 'Change retention.ms' }).click();
    const value = page.getByRole('dialog').getByLabel('Value');
    await change();

    await value.fill('soon');
    await page.getByText('must be a whole number of milliseconds').waitFor();
    await value.fill('1 ms');
    await page.getByText('up to 11 records of topic').waitFor();
    await expectNoProblems(page);
    await value.fill('3 days');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('Keeps records for 3 days').waitFor();
    expect(await settingOf('payments', 'retention.ms')).toMatchObject({ value: '259200000', source: 'topic' });

    await change();
    await page.getByRole('button', { name: 'Use default' }).click();
    await page.getByRole('button', { name: 'Reset to default' }).click();
    await page.getByText('Keeps records for 7 days').waitFor();
    expect(await settingOf('payments', 'retention.ms')).toMatchObject({ source: 'default' });
    await expectNoProblems(page);
  });

  test('the console adds partitions to a topic, and clones the topic with its settings and records', async () => {
    const page = await open('/topics/payments');

    await page.getByRole('button', { name: 'Add partitions' }).click();
    await page.getByText('About 67% of the keys').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Add partitions' }).click();
    await page.getByText('3 partitions', { exact: true }).waitFor();

    await page.getByRole('button', { name: 'Clone' }).click();
    await page.getByLabel('Name').fill(longName);
    await page.getByLabel('Copy the records').check();
    await page.getByRole('button', { name: 'Create topic' }).click();
    await page.getByRole('heading', { name: longName, exact: true }).waitFor();
    expect(await api.getTopic({ topic: longName })).toMatchObject({ partitions: 3 });
    expect((await api.readRecordsPage({ topic: longName })).records).toHaveLength(11);
    expect(await settingOf(longName, 'compression.type')).toMatchObject({ value: 'zstd' });
    await expectNoProblems(page);
  });

  test('records and topics are deleted only after the user has typed the name', async () => {
    const page = await open('/topics/payments');
    await page.getByRole('button', { name: 'Empty' }).click();
    await page.getByText('11 records').last().waitFor();
    await page.getByText('billing (7 not read yet)').waitFor();
    const remove = page.getByRole('button', { name: 'Delete records' });
    expect(await remove.isDisabled()).toBe(true);
    await expectNoProblems(page);

    await page.getByLabel('Type the name').fill('payments');
    await remove.click();
    await page.getByText('0 records', { exact: true }).waitFor();
    expect(await api.getTopic({ topic: 'payments', totals: true })).toMatchObject({ records: 0, latestOffsetSum: 11 });

    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    await page.getByRole('button', { name: 'Delete topic' }).click();
    await page.getByRole('heading', { name: 'Topics' }).waitFor();
    await page.getByRole('link', { name: 'orders' }).waitFor();
    expect(await page.getByRole('link', { name: 'payments' }).count()).toBe(0);
  });

  test('the command palette and the search field work without a mouse', async () => {
    const page = await open('/cluster');
    await page.getByRole('heading', { name: 'Cluster' }).waitFor();

    await page.keyboard.press('Control+k');
    await page.keyboard.type('ORD');
    await page.getByRole('option', { name: 'orders' }).waitFor();
    await expectNoProblems(page);
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'orders' }).waitFor();

    await page.goto(cluster.url(1, '/console/topics'));
    await page.getByRole('link', { name: 'orders' }).waitFor();
    await page.keyboard.press('/');
    await page.keyboard.type('eu');
    await page.getByText('1 topic', { exact: true }).waitFor();
    await page.getByRole('link', { name: longName }).waitFor();
    await page.keyboard.press('Tab');
    await page.keyboard.press('?');
    await page.getByRole('heading', { name: 'Keyboard shortcuts' }).waitFor();
    await expectNoProblems(page);
  });

  test('a list of 500 topics renders only the rows in view, and scrolls to the last one', async () => {
    const admin = new kafkajs.Kafka({ brokers: cluster.bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING }).admin();
    const names = Array.from({ length: 500 }, (_, index) => `many-${String(index).padStart(3, '0')}`);
    await admin.createTopics({
      topics: names.map((topic) => ({ topic, numPartitions: 1, replicationFactor: 1 })),
      waitForLeaders: false,
      timeout: 60_000,
    });
    await admin.disconnect();
    const page = await open('/topics?search=many');
    await page.getByRole('link', { name: 'many-000' }).waitFor();

    await page.getByRole('region', { name: 'Topics' }).focus();
    await page.keyboard.press('End');

    await page.getByRole('link', { name: 'many-499' }).waitFor();
    await expect.poll(() => rowOf(page, 'many-499'), { timeout: 20_000 }).toMatchObject({ 1: '0', 2: '0 B' });
    expect(await page.getByRole('row').count()).toBeLessThan(80);
    await expectNoProblems(page);
  });

  test('topics with too few in-sync replicas are reported at the top of the list', async () => {
    const page = await open('/topics');
    await page.getByRole('link', { name: 'many-000' }).waitFor();

    await cluster.kill(3);

    await page.getByRole('button', { name: 'Show' }).click({ timeout: 60_000 });
    await page.getByText('Under-replicated').first().waitFor();
    await page.getByText('No leader').first().waitFor();
    await expectNoProblems(page);
  });
});
