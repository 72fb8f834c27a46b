import { Kafka, logLevel, Partitioners } from 'kafkajs';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { ConsoleBrowser, findAccessibilityProblems, hasChromium } from './console-browser.ts';

const patiently = { timeout: 20_000 };

let cluster: BrokerProcesses;
let api: KafkaHttp;
let browser: ConsoleBrowser;

beforeAll(async () => {
  cluster = await BrokerProcesses.start(1);
  api = createClient(cluster.url(1));
  if (hasChromium) browser = await ConsoleBrowser.launch();
});

afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await cluster?.stop();
});

const open = (path: string) => browser.open(cluster.url(1, `/console/topics/${path}`), { viewport: { width: 1440, height: 900 } });
const textsOf = (page: Page, selector: string) => expect.poll(() => page.locator(selector).allInnerTexts(), patiently);

/** Starts a transaction with one record in the topic `ledger`. Returns a function that ends it. */
async function begin(value: string): Promise<(outcome: 'commit' | 'abort') => Promise<void>> {
  const kafka = new Kafka({ brokers: [new URL(cluster.url(1)).host], logLevel: logLevel.NOTHING, retry: { retries: 20 } });
  const producer = kafka.producer({
    transactionalId: value,
    transactionTimeout: 600_000,
    createPartitioner: Partitioners.DefaultPartitioner,
  });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'ledger', messages: [{ value }] });
  return async (outcome) => {
    const endOffset = async () => (await api.listPartitions({ topic: 'ledger' })).partitions[0]!.latestOffset;
    const before = await endOffset();
    await transaction[outcome]();
    await producer.disconnect();
    // The coordinator writes the marker after its response.
    await expect.poll(endOffset, patiently).not.toBe(before);
  };
}

test.skipIf(!hasChromium)(
  'the record list ends with a note on the open transaction, and a toggle shows the state of each record',
  async () => {
    await api.createTopic({ name: 'ledger', partitions: 1 });
    const endPaid = await begin('paid');
    const page = await open('ledger/records?from=oldest');
    await page.getByRole('heading', { name: 'There are no committed records' }).waitFor();
    await endPaid('commit');
    const endForgotten = await begin('forgotten');
    await (await begin('refused'))('abort');
    await page.reload();

    await textsOf(page, 'tbody .value').toEqual(['paid']);
    await page.getByText('Partition 0 ends at an open transaction, at offset 2.').waitFor();
    expect(await page.getByRole('link', { name: 'Show transactions' }).getAttribute('href')).toBe('/console/transactions');
    expect(await findAccessibilityProblems(page)).toEqual([]);

    await page.getByRole('button', { name: 'Uncommitted', exact: true }).click();
    await textsOf(page, 'tbody .badge').toEqual(['Committed', 'Commit marker', 'Open', 'Aborted', 'Abort marker']);
    expect(page.url()).toContain('uncommitted=true');
    await page.locator('tbody').getByRole('link', { name: '3', exact: true }).click();
    await page
      .getByRole('complementary')
      .getByText(/Producer \d+\. The transaction was aborted/)
      .waitFor();
    expect(await findAccessibilityProblems(page)).toEqual([]);

    await page.goto(cluster.url(1, '/console/topics/ledger/records?from=live&uncommitted=true'));
    await page.getByText('Live', { exact: true }).waitFor();
    const endLate = await begin('late');
    await textsOf(page, 'tbody .badge').toEqual(['Open']);
    await endLate('commit');
    await textsOf(page, 'tbody .badge').toEqual(['Committed', 'Commit marker']);
    await endForgotten('abort');
    expect(browser.errors).toEqual([]);
  },
);

test.skipIf(!hasChromium)('a compacted topic shows the latest value of each key, and the decoded changes of a key', async () => {
  await api.createTopic({ name: 'prices', partitions: 1, config: { 'cleanup.policy': 'compact' } });
  const fields = [
    { name: 'item', type: 'string' },
    { name: 'cents', type: 'int' },
  ];
  for (const [part, schema] of Object.entries({ key: 'string', value: { type: 'record', name: 'Price', fields } })) {
    const request = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ schema: JSON.stringify(schema) }),
    };
    expect((await fetch(cluster.url(1, `/subjects/prices-${part}/versions`), request)).status).toBe(200);
  }
  const price = (key: string, cents?: number) => ({ key, value: cents === undefined ? null : { item: key, cents } });
  await api.writeRecords({
    topic: 'prices',
    records: [price('tea', 1), price('cup', 2), price('tea'), price('tea', 3), price('tea', 4), price('cup')],
  });
  const page = await open('prices/records');

  await page.getByRole('link', { name: 'Keeps the latest record of each key' }).click();
  await textsOf(page, 'tbody .value').toEqual(['null', '{"item":"tea","cents":4}']);

  await page.locator('tbody').getByRole('link', { name: '4', exact: true }).click();
  await page.getByRole('link', { name: 'History of this key' }).click();
  await page.getByText('4 versions in partition 0.').waitFor();
  await textsOf(page, 'article:first-of-type :is(del, ins)').toEqual(['  "cents": 3', '  "cents": 4']);
  await textsOf(page, 'article .badge').toEqual(['Tombstone', 'Oldest']);
  expect(await findAccessibilityProblems(page)).toEqual([]);
  expect(browser.errors).toEqual([]);
});
