import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { ConsoleBrowser, findAccessibilityProblems, hasChromium, takeLongTasks } from './console-browser.ts';

vi.setConfig({ testTimeout: 90_000 });

const orderSchema = {
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'id', type: 'long' },
    { name: 'customer', type: { type: 'record', name: 'Customer', fields: [{ name: 'name', type: 'string' }] } },
  ],
};
const firstId = 9007199254740993n;

let cluster: BrokerProcesses;
let client: KafkaHttp;
let browser: ConsoleBrowser;

beforeAll(async () => {
  cluster = await BrokerProcesses.start(1);
  client = createClient(cluster.url(1));
  if (hasChromium) browser = await ConsoleBrowser.launch();
});

afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await cluster?.stop();
});

async function post(path: string, body: string): Promise<void> {
  const response = await fetch(cluster.url(1, path), { method: 'POST', headers: { 'content-type': 'application/json' }, body });
  expect(response.ok, await response.text()).toBe(true);
}

/** Writes an order for each customer. A topic with a schema encodes them, and the others keep their text. */
function writeOrders(topic: string, customers: readonly string[]): Promise<void> {
  const records = customers.map((name, index) => `{"value":{"id":${firstId + BigInt(index)},"customer":{"name":"${name}"}}}`);
  return post(`/v1/topics/${topic}/records`, `[${records.join(',')}]`);
}

const open = (topic: string, rest = '') => browser.open(cluster.url(1, `/console/topics/${topic}/records${rest}`));
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const textsOf = (page: Page, selector: string) => expect.poll(() => page.locator(selector).allInnerTexts(), { timeout: 20_000 });

test.skipIf(!hasChromium).each([
  ['plain', 'Zoé'],
  ['escaped', 'Zo\\u00e9'],
  ['avro', 'Zoé'],
])('a field of %s records becomes a column and a filter, in the list and in the live tail', async (topic, zoe) => {
  await client.createTopic({ name: topic, partitions: 1 });
  if (topic === 'avro') await post('/subjects/avro-value/versions', JSON.stringify({ schema: JSON.stringify(orderSchema) }));
  await writeOrders(topic, [zoe, 'Ann', 'Ann']);
  const page = await open(topic, '/0/0');

  await button(page, 'Column $.id').click();
  await textsOf(page, 'tbody .path').toEqual(['9007199254740995', '9007199254740994', '9007199254740993']);
  await button(page, '"name": "Zoé"').click();
  await textsOf(page, '.field-menu li').toEqual(['"Ann"\n2', '"Zoé"\n1']);
  if (topic === 'avro') expect(await findAccessibilityProblems(page)).toEqual([]);
  await button(page, 'Filter by this value').click();

  await page.getByText('1 match in 3 of 3 offsets.').waitFor();
  await expect.poll(async () => (await page.locator('tbody mark').allInnerTexts()).join('')).toBe('"name":"Zoé"');
  expect([...new URL(page.url()).searchParams]).toEqual([
    ['column', '$.id'],
    ['where', '$.customer.name="Zoé"'],
  ]);

  await button(page, 'Live tail').click();
  await page.getByText('Live', { exact: true }).waitFor();
  await writeOrders(topic, ['Ann', zoe]);
  await textsOf(page, 'tbody .path').toEqual(['9007199254740994']);
  await textsOf(page, 'tbody .value').toEqual(['{"id":9007199254740994,"customer":{"name":"Zoé"}}']);
  await page.close();
});

test.skipIf(!hasChromium)('the list hides empty columns, combines filters, and wraps long lines', async () => {
  await client.createTopic({ name: 'notes', partitions: 1 });
  const records = ['a1', 'a2', 'b1'].map(([kind, size]) => ({ value: { kind, size, note: `${'word '.repeat(60)}end` } }));
  await client.writeRecords({ topic: 'notes', records });
  const page = await open('notes');
  await page.getByText('3 records.').waitFor();
  await textsOf(page, 'thead th').toEqual(['Selected', 'Time', 'Partition', 'Offset', 'Value']);

  for (const [field, value, status] of [
    ['kind', '"a" 2', '2 matches'],
    ['size', '"1" 1', '1 match in'],
  ] as const) {
    await button(page, 'Fields').click();
    await button(page, field).click();
    await button(page, value).click();
    await page.getByText(status).waitFor();
  }
  await button(page, 'Clear filters').click();
  await page.getByText('3 records.').waitFor();
  const value = page.locator('tbody .value').first();
  expect(await value.innerText()).not.toContain('end');
  await button(page, 'Wrap lines').click();
  await value.getByText('end').waitFor();
  await client.writeRecords({ topic: 'notes', records: [{ key: 'k', value: 'x', headers: { source: 'shop' } }] });
  await page.reload();

  await textsOf(page, 'tbody tr:first-child .bytes').toEqual(['k', 'x', 'source: shop']);
  await page.locator('tbody .value').getByText('end').first().waitFor();
  await page.close();
});

test.skipIf(!hasChromium)(
  "a value of 1 MB opens at the search match, is shown below the record's headers, and does not freeze the page",
  async () => {
    await client.createTopic({ name: 'large', partitions: 1 });
    const items = Array.from({ length: 40_000 }, (_, id) => ({ id, n: id === 39_000 ? 'needle' : 'é' }));
    await client.writeRecords({ topic: 'large', records: [{ value: { items }, headers: { source: 'shop' } }] });
    const page = await open('large', '?text=needle');
    await textsOf(page, 'tbody mark').toEqual(['needle']);
    await takeLongTasks(page);

    await page.locator('tbody a').click();
    await textsOf(page, '.json-view mark').toEqual(['needle']);

    expect(await page.locator('.json-line').count()).toBeLessThan(500);
    // Usually below 0.2 s. Rendering all lines takes more than 10 s.
    expect(Math.max(0, ...(await takeLongTasks(page)))).toBeLessThan(3_000);
    expect((await page.getByRole('complementary').getByText('shop').boundingBox())!.y).toBeLessThan(800);
    await button(page, 'Fold all').click();
    await textsOf(page, '.json-line').toEqual(['{', '  "items": […] 40,000 items', '}']);
    await page.close();
  },
);

test.skipIf(!hasChromium)('a record with a schema is edited as JSON, and encoded again with its key and headers', async () => {
  await client.createTopic({ name: 'edited', partitions: 1 });
  await post('/subjects/edited-value/versions', JSON.stringify({ schema: JSON.stringify(orderSchema) }));
  const original = { key: 'k', value: { id: firstId, customer: { name: 'Ann' } }, headers: [['source', 'shop'] as [string, string]] };
  await client.writeRecords({ topic: 'edited', records: [original] });
  const page = await open('edited', '/0/0');

  await button(page, 'Edit and resend').click();
  const value = page.getByRole('dialog').getByLabel('Value', { exact: true });
  await value.fill((await value.inputValue()).replace('Ann', 'Bea'));
  await button(page, 'Send').click();
  await page.getByText('Wrote the record to edited').waitFor();

  const { records } = await client.readRecordsPage({ topic: 'edited' });
  expect(records[1]).toMatchObject({ ...original, value: { id: firstId, customer: { name: 'Bea' } }, valueSchema: { type: 'AVRO' } });
  await page.close();
});

test.skipIf(!hasChromium)('the editor shows the position of a syntax error, and formats JSON without rounding large numbers', async () => {
  await client.createTopic({ name: 'typed', partitions: 1 });
  const page = await open('typed');
  await button(page, 'Send record').click();
  const value = page.getByRole('dialog').getByLabel('Value', { exact: true });

  await value.fill('{"n":12345 "id":9007199254740993}');
  await page.getByText('Line 1, column 12: expected a comma.').waitFor();
  await button(page, 'Go to the error').click();
  await page.keyboard.type(',"id"');
  await button(page, 'Format').click();

  await expect.poll(() => value.inputValue()).toBe('{\n  "n": 12345,\n  "id": 9007199254740993\n}');
  expect(browser.errors).toEqual([]);
});
