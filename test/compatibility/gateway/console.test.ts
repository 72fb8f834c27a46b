import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { ConsoleBrowser, findAccessibilityProblems } from '../../end-to-end/console/console-browser.ts';
import { type HttpTarget, startGatewayToKafka } from '../../end-to-end/http/target.ts';

let gateway: HttpTarget;
let browser: ConsoleBrowser;
let api: KafkaHttp;

beforeAll(async () => {
  gateway = await startGatewayToKafka();
  browser = await ConsoleBrowser.launch();
  api = createClient(gateway.url);
}, 240_000);

afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await gateway?.stop();
});

function open(path: string): Promise<Page> {
  return browser.open(`${gateway.url.replace('127.0.0.1', 'localhost')}/console${path}`);
}

async function expectNoProblems(page: Page): Promise<void> {
  expect(await findAccessibilityProblems(page)).toEqual([]);
  expect(browser.errors).toEqual([]);
}

// The tests use the topic of the previous ones.
describe('the web console in front of Apache Kafka', { timeout: 120_000 }, () => {
  test('creates a topic', async () => {
    const page = await open('/topics');
    await page.getByRole('button', { name: 'Create topic' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Name').fill('orders');
    await dialog.getByLabel('Partitions').fill('2');
    await dialog.getByRole('button', { name: 'Create topic' }).click();

    await page.getByRole('heading', { name: 'orders' }).waitFor();
    await expectNoProblems(page);
    expect(await api.getTopic({ topic: 'orders' })).toMatchObject({ partitions: 2 });
  });

  test('sends records, and searches them', async () => {
    await api.writeRecords({ topic: 'orders', records: { value: '{"order": 17}' } });
    const page = await open('/topics/orders/records');
    await page.getByRole('button', { name: 'Send record' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Value', { exact: true }).fill('{"order": 1}');
    await dialog.getByLabel('Copies').fill('29');
    await dialog.getByRole('button', { name: 'Send', exact: true }).click();
    await page.getByText('Wrote 29 records to orders.').waitFor();

    await page.getByLabel('Text').fill('"order": 17');
    await page.getByRole('button', { name: 'Search' }).click();

    await page.getByText('1 match in 30 of 30 offsets.').waitFor();
    await expectNoProblems(page);
  });

  test('follows new records', async () => {
    const page = await open('/topics/orders/records');
    await page.getByRole('button', { name: 'Live tail' }).click();
    await page.getByText('Live', { exact: true }).waitFor();

    await api.writeRecords({ topic: 'orders', records: { value: 'new' } });

    await page.locator('tbody .value', { hasText: 'new' }).waitFor();
  });

  test('changes a setting', async () => {
    const page = await open('/topics/orders/settings');
    await page.getByRole('button', { name: 'Change retention.ms' }).click();
    await page.getByRole('dialog').getByLabel('Value').fill('3 days');
    await page.getByRole('button', { name: 'Save' }).click();

    await page.getByText('Keeps records for 3 days').waitFor();
  });

  test('resets the offsets of a group', async () => {
    await api.commitGroupOffsets({ group: 'billing', offsets: [{ topic: 'orders', partition: 0, offset: 1 }] });
    const page = await open('/groups/billing');
    await page.getByRole('button', { name: 'Reset offsets', exact: true }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('The group reads up to 1 record again, and reads 1 partition without a commit from the start.').waitFor();
    await dialog.getByRole('button', { name: 'Reset offsets' }).click();

    await page.getByText('Reset 2 offsets of group billing.').waitFor();
    await expectNoProblems(page);
  });

  test('the console shows the overview without the charts, because they need a history of metrics', async () => {
    const page = await open('/');

    await page.getByRole('region', { name: 'Busiest topics' }).getByRole('link', { name: 'orders' }).waitFor();
    await page.getByText('Healthy').waitFor();

    expect([await page.getByRole('figure').count(), await page.getByRole('alert').count()]).toEqual([0, 0]);
    await expectNoProblems(page);
  });

  test('the console shows the brokers without buttons for goals, and says that Apache Kafka cannot list connected clients', async () => {
    const cluster = await open('/cluster');
    await cluster.getByRole('heading', { name: 'Metadata quorum' }).waitFor();
    const clients = await open('/clients');

    await clients.getByText('This page is not available through a gateway').waitFor();
    await expectNoProblems(clients);
    expect(await cluster.getByRole('button', { name: /Balance|Retire/ }).count()).toBe(0);
    await expect(api.getGoals()).rejects.toMatchObject({ status: 501 });
  });

  test('deletes the topic', async () => {
    const page = await open('/topics/orders');
    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    await page.getByLabel('Type the name').fill('orders');
    await page.getByRole('dialog').getByRole('button', { name: 'Delete topic' }).click();

    await page.getByRole('heading', { name: 'Topics', exact: true }).waitFor();
    await expect(api.getTopic({ topic: 'orders' })).rejects.toThrow('orders');
  });
});
