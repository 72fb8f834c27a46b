import { readFileSync } from 'node:fs';
import avsc from 'avsc';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createClient, type KafkaHttp, type KafkaRecord } from '#http/client/index.ts';
import { FakeSchemaRegistry } from '#http/schemas/testing.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { until } from '../../support/until.ts';
import { ConsoleBrowser, findAccessibilityProblems, hasChromium } from './console-browser.ts';

const orderSchema: avsc.Schema = {
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'item', type: 'string' },
    { name: 'count', type: 'long' },
  ],
};

let registry: FakeSchemaRegistry;
let cluster: BrokerProcesses;
let client: KafkaHttp;
let browser: ConsoleBrowser;

beforeAll(async () => {
  registry = await FakeSchemaRegistry.start({
    '/schemas/ids/7': { schema: JSON.stringify(orderSchema) },
    '/schemas/ids/7/versions': [{ subject: 'avro-value', version: 1 }],
    '/schemas/ids/7/versions?deleted=true': [{ subject: 'avro-value', version: 1 }],
  });
  cluster = await BrokerProcesses.start(3, { args: [`--config=schema.registry.url=${registry.url}`] });
  client = createClient(cluster.url(1));
  if (hasChromium) browser = await ConsoleBrowser.launch();
});

afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await cluster?.stop();
  await registry?.[Symbol.asyncDispose]();
});

async function createTopic(name: string): Promise<void> {
  await client.createTopic({ name, partitions: 3, replicationFactor: 3 });
}

/** Opens the records of a topic. @param address partition and offset of the record to open, such as `/0/5` */
function openRecords(topic: string, address = ''): Promise<Page> {
  return browser.open(cluster.url(1, `/console/topics/${topic}/records${address}`));
}

/** Reads the records of a topic in the order of their keys, without what differs between copies. */
async function readRecords(topic: string): Promise<Pick<KafkaRecord, 'key' | 'value' | 'headers'>[]> {
  const { records } = await client.readRecordsPage({ topic, value: 'text', limit: 1_000 });
  return records
    .map(({ key, value, headers }) => ({ key, value, headers }))
    .sort((a, b) => (JSON.stringify(a.key) < JSON.stringify(b.key) ? -1 : 1));
}

test.skipIf(!hasChromium)('the form rejects invalid JSON, and writes several copies of a valid record', async () => {
  await createTopic('copies');
  const page = await openRecords('copies');
  await page.getByRole('button', { name: 'Send record' }).click();
  const dialog = page.getByRole('dialog');

  await dialog.getByLabel('Value', { exact: true }).fill('{"n": 1');
  await dialog.getByText('This is not JSON').waitFor();
  expect(await dialog.getByRole('button', { name: 'Send', exact: true }).isDisabled()).toBe(true);
  await dialog.getByLabel('Value', { exact: true }).fill('{"n": 1}');
  await dialog.getByLabel('Key', { exact: true }).fill('key');
  await dialog.getByRole('button', { name: 'Add header' }).click();
  await dialog.getByLabel('Name 1').fill('source');
  await dialog.getByLabel('Value 1', { exact: true }).fill('form');
  await dialog.getByLabel('Copies').fill('3');
  expect(await findAccessibilityProblems(page)).toEqual([]);
  await dialog.getByRole('button', { name: 'Send', exact: true }).click();
  await page.getByText('Wrote 3 records to copies.').waitFor();
  // The list loads the new records.
  await page.getByText('3 records.', { exact: true }).waitFor();

  const records = await readRecords('copies');
  expect(records).toEqual(Array(3).fill({ key: 'key', value: '{"n": 1}', headers: [['source', 'form']] }));
});

test.skipIf(!hasChromium)('after an error, the form writes only the records that are missing', async () => {
  await createTopic('retried');
  const page = await openRecords('retried');
  let requests = 0;
  await page.route(/\/v1\/topics\/retried\/records\?allowExpired/, async (route) => {
    const problem = { status: 500, code: 'UNKNOWN_SERVER_ERROR', detail: 'The disk is full.' };
    if (++requests === 2) await route.fulfill({ status: 500, contentType: 'application/problem+json', body: JSON.stringify(problem) });
    else await route.continue();
  });

  await page.getByRole('button', { name: 'Send record' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Value', { exact: true }).fill('1');
  await dialog.getByLabel('Copies').fill('12000');
  await dialog.getByRole('button', { name: 'Send', exact: true }).click();
  await dialog.getByText('5,000 records written, but not record 5001: The disk is full.').waitFor();
  await dialog.getByRole('button', { name: 'Send', exact: true }).click();
  await page.getByText('Wrote 12,000 records to retried.').waitFor();

  expect((await client.getTopic({ topic: 'retried', totals: true })).records).toBe(12_000);
});

test.skipIf(!hasChromium)('a dead letter is resent to the original topic named in its headers, without the error headers', async () => {
  await createTopic('payments');
  await createTopic('dead-letters');
  const value = { base64: '/wD+DQo=' };
  const headers: [string, string][] = [
    ['trace', 't1'],
    ['__connect.errors.topic', 'payments'],
  ];
  const [written] = await client.writeRecords({ topic: 'dead-letters', records: [{ key: 'a', value, headers }] });
  const page = await openRecords('dead-letters', `/${written!.partition}/${written!.offset}`);

  await page.getByRole('button', { name: 'Resend', exact: true }).click();
  await page.getByLabel('Trust the headers that name payments').check();
  await page.getByText('Writes 1 record back to payments.').waitFor();
  expect(await findAccessibilityProblems(page)).toEqual([]);
  await page.getByRole('dialog').getByRole('button', { name: 'Resend' }).click();
  await page.getByText('Resent 1 dead letter.').waitFor();

  // Readers see the record once the broker has written the commit marker, which follows the response.
  await expect.poll(() => readRecords('payments'), { timeout: 30_000 }).toEqual([{ key: 'a', value, headers: [['trace', 't1']] }]);
});

test.skipIf(!hasChromium)('the page of a share group resends all of its dead letters, and only once', async () => {
  await createTopic('jobs');
  await client.createTopic({ name: 'dlq.jobs', partitions: 1, config: { 'errors.deadletterqueue.group.enable': 'true' } });
  const settings = { 'share.auto.offset.reset': 'earliest', 'errors.deadletterqueue.topic.name': 'dlq.jobs' };
  await client.updateGroupConfig({ group: 'workers', config: settings });
  await client.writeRecords({ topic: 'jobs', partition: 2, records: [{ key: 'a', value: 'job', headers: { trace: 't1' } }] });
  const { claim } = await client.claimRecords({ group: 'workers', topic: ['jobs'], wait: '30s' });
  await client.acknowledgeRecords({ group: 'workers', claim: claim!, type: 'reject' });
  // More dead letters than one request resends
  const headers = {
    '__dlq.errors.topic': 'jobs',
    '__dlq.errors.partition': '2',
    '__dlq.errors.offset': '0',
    '__dlq.errors.group': 'workers',
  };
  await client.writeRecords({ topic: 'dlq.jobs', records: Array.from({ length: 1_000 }, () => ({ value: null, headers })) });
  const page = await browser.open(cluster.url(1, '/console/groups'));

  await page
    .getByRole('row', { name: /^workers/ })
    .getByRole('link', { name: '1,001' })
    .waitFor();
  await page.getByRole('link', { name: 'workers', exact: true }).click();
  await page.getByText('1,001 dead letters in dlq.jobs were not resent yet.').waitFor();
  await page.getByRole('button', { name: 'Resend dead letters' }).click();
  await page.getByText('All groups that read jobs get these records again').waitFor();
  expect(await findAccessibilityProblems(page)).toEqual([]);
  await page.getByRole('dialog').getByRole('button', { name: 'Resend' }).click();
  await page.getByText('Resent 1,001 dead letters.').waitFor();

  await page.getByText('All dead letters in dlq.jobs were resent.').waitFor();
  expect(await Array.fromAsync(client.readRecords({ topic: 'jobs', from: 'earliest', until: 'latest' }))).toHaveLength(1_002);
  const { records } = await client.readRecordsPage({ topic: 'jobs', partition: [2] });
  expect(records.slice(0, 2)).toMatchObject(Array(2).fill({ key: 'a', value: 'job', headers: [['trace', 't1']] }));
});

test.skipIf(!hasChromium)('a record can be edited before it is sent again, and binary data in it stay the same', async () => {
  await createTopic('edited');
  const value = 'line 1\r\nline 2\n';
  await client.writeRecords({ topic: 'edited', partition: 0, records: [{ key: { base64: '/wA=' }, value }] });
  const page = await openRecords('edited', '/0/0');

  await page.getByRole('button', { name: 'Edit and resend' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Add header' }).click();
  await page.getByLabel('Name 1').fill('edited');
  await page.getByLabel('Value 1', { exact: true }).fill('yes');
  await page.getByRole('dialog').getByRole('button', { name: 'Send', exact: true }).click();
  await page.getByText(/Wrote the record to edited/).waitFor();

  expect((await readRecords('edited')).at(-1)).toEqual({ key: { base64: '/wA=' }, value, headers: [['edited', 'yes']] });
});

test.skipIf(!hasChromium)('a resent, corrected or imported record keeps its partition, unless the user chooses another', async () => {
  await client.createTopic({ name: 'prices', partitions: 6 });
  // Java's hash puts this key into another partition.
  await client.writeRecords({ topic: 'prices', partition: 3, records: [{ key: 'cake', value: 'old' }] });
  const page = await openRecords('prices', '/3/0');
  const dialog = page.getByRole('dialog');
  const submit = async (name: string) => {
    await dialog.getByRole('button', { name, exact: true }).click();
    await dialog.waitFor({ state: 'hidden' });
  };

  await page.getByRole('button', { name: 'Resend', exact: true }).click();
  await dialog.getByText('Writes 1 record to prices, partition 3.').waitFor();
  await submit('Resend');
  await page.getByRole('button', { name: 'Edit and resend' }).click();
  await dialog.getByLabel('Key', { exact: true }).fill('tea');
  await dialog.getByText('Leave empty to let the key determine it').waitFor();
  await dialog.getByLabel('Key', { exact: true }).fill('cake');
  await dialog.getByText('Leave empty to keep partition 3').waitFor();
  await submit('Send');
  await page.getByRole('button', { name: 'Edit and resend' }).click();
  await dialog.getByLabel('Partition').fill('4');
  await submit('Send');
  await page.getByRole('button', { name: 'Send record' }).click();
  await dialog.getByLabel('Input').selectOption('several');
  await dialog.getByLabel('Or paste records').fill('{"topic":"prices","partition":3,"key":"cake","value":"new"}');
  await submit('Send');

  const { records } = await client.readRecordsPage({ topic: 'prices' });
  expect(records.map(({ partition }) => partition).sort()).toEqual([3, 3, 3, 3, 4]);
});

test.skipIf(!hasChromium)(
  'a Spring dead letter shows its binary numbers decoded, and an edited resend keeps the bytes and the partition',
  async () => {
    await createTopic('spring');
    await createTopic('spring-dlt');
    const key = Buffer.from('00000000000f1206', 'hex');
    const headers = { 'kafka_dlt-original-topic': 'spring', 'kafka_dlt-original-partition': '\0\0\0\x01', 'bell\x07': '\x1b[2J!' };
    await client.writeRecords({ topic: 'spring-dlt', partition: 0, records: [{ key, value: 'refused', headers }] });
    const page = await openRecords('spring-dlt', '/0/0');

    await page.getByText('Long is a guess').waitFor();
    await page.getByRole('row', { name: /987654/ }).waitFor();
    expect(await page.locator('.record-panel dd').allInnerTexts()).toEqual(['spring', '1', '\\u001b[2J!']);
    expect(await page.locator('main').textContent()).not.toMatch(/[^\P{Cc}\n]/u);
    await page.getByRole('button', { name: 'Edit and resend' }).click();
    expect(await page.getByRole('dialog').getByLabel('Key', { exact: true }).inputValue()).toBe('00 00 00 00 00 0f 12 06');
    await page.getByRole('dialog').getByRole('button', { name: 'Send', exact: true }).click();
    await page.getByText('Wrote the record to spring, partition 1,').waitFor();

    expect(await readRecords('spring')).toEqual(await readRecords('spring-dlt'));
  },
);

test.skipIf(!hasChromium)(
  'an export can be imported into another topic without loss',
  async () => {
    await createTopic('exported');
    await createTopic('imported');
    const values = [{ price: 1 }, 'text\nwith lines', null, { base64: '/w==' }, ' {"a": 1.0}', '{"base64":"x"}', ''];
    await client.writeRecords({
      topic: 'exported',
      records: values.map((value, index) => ({ key: `${index}`, value, headers: { i: `${index}` } })),
    });
    const page = await openRecords('exported');
    // Without this function, as in Firefox, the file is downloaded.
    await page.evaluate('window.showSaveFilePicker = undefined');

    await page.getByRole('button', { name: 'Export' }).click();
    expect(await findAccessibilityProblems(page)).toEqual([]);
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('dialog').getByRole('button', { name: 'Export' }).click(),
    ]);
    const file = await download.path();
    expect(readFileSync(file, 'utf8').trim().split('\n')).toHaveLength(values.length);

    const target = await openRecords('imported');
    await target.getByRole('button', { name: 'Send record' }).click();
    await target.getByLabel('Input').selectOption('several');
    await target.getByLabel('File').setInputFiles(file);
    await target.getByText(/Writes 7 records/).waitFor();
    expect(await findAccessibilityProblems(target)).toEqual([]);
    await target.getByRole('dialog').getByRole('button', { name: 'Send', exact: true }).click();
    await target.getByText('Wrote 7 records to imported.').waitFor();

    expect(await readRecords('imported')).toEqual(await readRecords('exported'));
  },
  60_000,
);

test.skipIf(!hasChromium)('an export that the user cancels in the dialog of the browser shows no error', async () => {
  await createTopic('cancelled');
  const page = await openRecords('cancelled');
  await page.evaluate("window.showSaveFilePicker = () => Promise.reject(new DOMException('The user aborted a request.', 'AbortError'))");
  await page.getByRole('button', { name: 'Export' }).click();
  const button = page.getByRole('dialog').getByRole('button', { name: 'Export' });

  await button.click();

  await until(() => button.isEnabled(), { forMs: 10_000 });
  expect(await page.getByRole('dialog').getByRole('alert').count()).toBe(0);
});

test.skipIf(!hasChromium)('an import reports the first invalid line before it writes any record', async () => {
  await createTopic('wrong');
  const page = await openRecords('wrong');

  await page.getByRole('button', { name: 'Send record' }).click();
  await page.getByLabel('Input').selectOption('several');
  await page.getByLabel('Or paste records').fill('{"value":1}\n\n{"valeu":2}');

  await page.getByText('Line 3: "value" is missing, and there is an unknown field "valeu".').waitFor();
  expect(await page.getByRole('dialog').getByRole('button', { name: 'Send', exact: true }).isDisabled()).toBe(true);
});

test.skipIf(!hasChromium)('an import writes a record that retention would delete at once only if the user chooses that', async () => {
  await createTopic('expiring');
  const page = await openRecords('expiring');
  const dialog = page.getByRole('dialog');
  const count = async () => (await client.readRecordsPage({ topic: 'expiring' })).records.length;

  await page.getByRole('button', { name: 'Send record' }).click();
  await page.getByLabel('Input').selectOption('several');
  await page.getByLabel('Or paste records').fill('{"value":"new"}\n{"value":"old","timestamp":1600000000000}');
  await dialog.getByRole('button', { name: 'Send', exact: true }).click();

  await dialog.getByText('because it has retention.ms=604800000').waitFor();
  expect(await count()).toBe(0);
  await dialog.getByLabel('Also write records that are so old').check();
  await dialog.getByRole('button', { name: 'Send', exact: true }).click();
  await expect.poll(count, { timeout: 20_000 }).toBe(2);
});

test.skipIf(!hasChromium)('a value with a schema id is decoded with the schema of the registry', async () => {
  await createTopic('avro');
  const data = avsc.Type.forSchema(orderSchema).toBuffer({ item: '<b>tea</b>', count: 2 });
  const value = Buffer.concat([Buffer.from([0, 0, 0, 0, 7]), data]);
  await client.writeRecords({ topic: 'avro', partition: 0, records: [{ value }] });
  const page = await openRecords('avro', '/0/0');

  await page.getByText('Schema 7').waitFor();

  expect(await page.getByLabel('Value', { exact: true }).innerText()).toBe('{\n  "item": "<b>tea</b>",\n  "count": 2\n}');
});

test.skipIf(!hasChromium)('Protobuf without a schema is shown with field numbers as names', async () => {
  await createTopic('protobuf');
  await client.writeRecords({ topic: 'protobuf', partition: 0, records: [{ value: Uint8Array.of(0x0a, 3, 0x74, 0x65, 0x61, 0x10, 2) }] });
  const page = await openRecords('protobuf', '/0/0');
  const value = page.getByLabel('Value', { exact: true });

  await page.getByLabel('Format of the value').selectOption('protobuf');
  await until(async () => (await value.innerText()).includes('"1": "tea"'), { forMs: 10_000 });
  expect(await findAccessibilityProblems(page)).toEqual([]);
});

test.skipIf(!hasChromium)('no script has failed, and the Content-Security-Policy was never violated', () => {
  expect(browser.errors).toEqual([]);
});
