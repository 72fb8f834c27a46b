import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { type KafkaCluster, startCluster } from '#embed';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { Gateway } from '#http/gateway/index.ts';
import { nodePlatform } from '#platform';
import { RemoteRegistry, type SchemaReference } from '#schemas';
import { ConsoleBrowser, findAccessibilityProblems, hasChromium } from './console-browser.ts';

// Each test opens several views, which is slow on a busy machine.
vi.setConfig({ testTimeout: 90_000 });

const idField = { name: 'id', type: 'long' };
const avro = (name: string, ...fields: object[]) => JSON.stringify({ type: 'record', name, fields });
const changingButtons = /add|change|delete|new/i;

let cluster: KafkaCluster;
let client: KafkaHttp;
let registry: RemoteRegistry;
let browser: ConsoleBrowser;

beforeAll(async () => {
  cluster = await startCluster();
  client = createClient(cluster.httpUrl);
  registry = new RemoteRegistry({ url: cluster.httpUrl });
  browser = await ConsoleBrowser.launch();
  // The first request builds the console.
  await fetch(`${cluster.httpUrl}/console/`);
}, 90_000);

afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await cluster?.close();
});

const urlOf = (path: string, server = cluster.httpUrl) => `${server.replace('127.0.0.1', 'localhost')}/console${path}`;
const register = (subject: string, schema: string, references: SchemaReference[] = []) =>
  registry.register(subject, { schema, references });
const button = (parent: Page | Locator, name: string) => parent.getByRole('button', { name, exact: true });
const link = (page: Page, name: string) => page.getByRole('main').getByRole('link', { name, exact: true });

async function expectNoProblems(page: Page): Promise<void> {
  expect(await findAccessibilityProblems(page)).toEqual([]);
  expect(browser.errors).toEqual([]);
}

test.skipIf(!hasChromium)('the editor explains a syntax error and an incompatibility before it registers a schema', async () => {
  const page = await browser.open(urlOf('/topics'));
  await page.getByText('There are no topics yet').waitFor();
  expect(await page.evaluate('performance.getEntriesByType("resource").map(({ name }) => name).join()')).not.toContain('schemas-page');
  await page.getByRole('link', { name: 'Schemas' }).click();
  await page.getByText('There are no schemas yet').waitFor();
  const dialog = page.getByRole('dialog');
  const text = dialog.getByLabel('Schema', { exact: true });

  await button(page, 'New subject').press('Enter');
  await dialog.getByLabel('Subject').fill('users-value');
  await text.fill('{\n  "type": record\n}');
  await button(dialog, 'Go to line 2').click();
  await dialog.getByText('line 2, column 11').waitFor();
  expect(await text.evaluate((area) => (area as unknown as { selectionStart: number }).selectionStart)).toBe(12);
  expect(await button(dialog, 'Register').isDisabled()).toBe(true);
  await text.fill(avro('User', idField));
  await button(dialog, 'Register').click();

  await button(page, 'New version').click();
  await dialog.getByText('This is the schema of version 1.').waitFor();
  await text.fill(avro('User', idField, { name: 'age', type: 'int' }));
  const reason = dialog.getByRole('listitem');
  expect(await reason.locator('.heading > *').first().innerText()).toBe('User.age');
  expect(await reason.locator('.rule').innerText()).toBe('READER_FIELD_MISSING_DEFAULT_VALUE');
  expect(await reason.getByText('Fix:').locator('..').innerText()).toMatch(/^Fix: .*default/);
  expect(await button(dialog, 'Register').isDisabled()).toBe(true);
  await expectNoProblems(page);
  await text.fill(avro('User', idField, { name: 'age', type: 'int', default: 0 }));
  await button(dialog, 'Register').click();

  await link(page, 'Changes').click();
  await page.getByText('From version 1 to 2: 1 line added, 0 removed').waitFor();
  expect((await page.locator('ins').innerText()).trim()).toBe('{"name": "age", "type": "int", "default": 0}');
  await expectNoProblems(page);

  await button(page, 'Change compatibility').click();
  await dialog.getByLabel('Level').selectOption('FULL');
  await button(dialog, 'Save').click();
  await page.getByText('FULL', { exact: true }).and(page.locator('dd span')).waitFor();
  expect(await registry.getConfig('users-value')).toEqual({ compatibilityLevel: 'FULL' });
});

test.skipIf(!hasChromium)(
  "a record sent from the schema's example keeps all digits, and the topic, record and schema pages link to each other",
  async () => {
    await client.createTopic({ name: 'orders', partitions: 1, config: { 'value.payload.validation': 'true' } });
    const { id } = await register('orders-value', avro('Order', idField));
    const page = await browser.open(urlOf('/topics/orders'), { colorScheme: 'dark' });
    const dialog = page.getByRole('dialog');
    const value = dialog.getByLabel('Value', { exact: true });

    await link(page, 'Value schema').click();
    await page.getByLabel('Schema text').locator('.json-string').getByText('"Order"').waitFor();
    await button(page, 'Send record').click();
    await dialog.getByText('encodes it with version 1 of orders-value').waitFor();
    await expect.poll(() => value.inputValue()).toMatch(/^\{\n {2}"id": \d+\n\}$/);
    await value.fill('{"id": "seven"}');
    await button(dialog, 'Send').click();
    await dialog.getByRole('alert').getByText('seven').waitFor();
    await expectNoProblems(page);
    await value.fill('{"id": 9007199254740993}');
    await button(dialog, 'Send').click();

    await page.getByLabel('Subject views').getByText('Topics').click();
    await link(page, 'Schema id and payload: rejects bad records').waitFor();
    await link(page, 'orders').click();
    await page.getByRole('cell', { name: '{"id":9007199254740993}' }).waitFor();
    await button(page, 'Live tail').click();
    await page.getByText('Live', { exact: true }).waitFor();
    await button(page, 'Send record').click();
    await dialog.getByText('encodes it with version 1 of orders-value').waitFor();
    await expect.poll(() => value.inputValue()).toContain('"id"');
    await value.fill('{"id": -9007199254740993}');
    await button(dialog, 'Send').click();
    await page.getByRole('cell', { name: '{"id":-9007199254740993}' }).waitFor();
    await page.locator('tbody a').click();
    await link(page, `Schema ${id}`).click();
    await page.waitForURL(urlOf('/schemas/orders-value/schema?version=1'));
  },
);

test.skipIf(!hasChromium)(
  'on a narrow screen, a user follows references, and deletes the referrer before the referenced schema',
  async () => {
    await register('address', avro('Address', idField));
    await register('shops-value', avro('Shop', { name: 'address', type: 'Address' }), [
      { name: 'Address', subject: 'address', version: 1 },
    ]);
    const page = await browser.open(urlOf('/schemas/shops-value'), { viewport: { width: 375, height: 700 } });
    const dialog = page.getByRole('dialog');

    await link(page, 'address, version 1').click();
    await link(page, 'shops-value, version 1').waitFor();
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(375);
    await button(page, 'Delete').click();
    await dialog.getByText('First delete shops-value (version 1).').waitFor();
    expect(await button(dialog, 'Delete subject').isDisabled()).toBe(true);
    await page.keyboard.press('Escape');

    await link(page, 'shops-value, version 1').click();
    await link(page, 'address, version 1').waitFor();
    await button(page, 'Delete').click();
    await dialog.getByText('Consumers can still decode existing records.').waitFor();
    await button(dialog, 'Delete subject').click();
    await page.getByLabel('Show deleted').check();
    await link(page, 'shops-value').click();
    await button(page, 'Delete').click();
    await dialog.getByText('Consumers can no longer decode').waitFor();
    expect(await button(dialog, 'Delete permanently').isDisabled()).toBe(true);
    await expectNoProblems(page);
    await dialog.getByLabel('Type the name').fill('shops-value');
    await page.keyboard.press('Enter');
    await page.getByText('Deleted shops-value permanently.').waitFor();

    expect(await registry.listSubjects({ deleted: true })).not.toContain('shops-value');
  },
);

test.skipIf(!hasChromium)('a Protobuf schema has syntax highlighting, which does not treat digits in names as numbers', async () => {
  const schema = 'syntax = "proto3"; message Address { int32 line2 = 1; }';
  await registry.register('street', { schemaType: 'PROTOBUF', schema, references: [] });

  const page = await browser.open(urlOf('/schemas/street'));

  const colored = page.getByLabel('Schema text').locator('[class^="json-"]');
  await colored.first().waitFor();
  expect((await colored.allTextContents()).map((text) => text.trim())).toEqual(['syntax', '"proto3"', 'message', 'int32', '1']);
  await page.close();
});

test.skipIf(!hasChromium)('a list of 5,000 subjects loads only the rows in view, and has a search', async () => {
  await register('many-4321-value', '"string"');
  const page = await browser.open(urlOf('/topics'));
  const names = Array.from({ length: 5_000 }, (_, index) => `many-${index}-value`);
  await page.route('**/subjects?*', (route) => route.fulfill({ json: names }));
  const requests = new Set<string>();
  page.on('request', (request) => request.url().includes('/versions/latest') && requests.add(request.url()));

  await page.getByRole('link', { name: 'Schemas' }).click();
  await page.getByText('5,000 subjects').waitFor();
  await page.getByRole('cell', { name: '-', exact: true }).first().waitFor();
  await page.keyboard.press('/');
  await page.keyboard.insertText('4321-V');

  await page.getByRole('cell', { name: 'Avro' }).waitFor();
  expect(await page.locator('tbody tr').count()).toBe(1);
  expect(requests.size).toBeLessThan(100);
  await expectNoProblems(page);
});

test.skipIf(!hasChromium)('a gateway shows an external registry, and hides the buttons if the mode is READONLY', async () => {
  await client.createTopic({ name: 'parcels', partitions: 1 });
  await registry.register('parcels-value', {
    schemaType: 'PROTOBUF',
    schema: 'syntax = "proto3"; message Box {} message Bag { int64 id = 1; }',
  });
  const gateway = await Gateway.start({
    platform: nodePlatform(),
    cluster: { bootstrap: [{ host: '127.0.0.1', port: Number(new URL(cluster.httpUrl).port) }], usesSasl: false },
    hosts: ['127.0.0.1'],
    port: 0,
    access: { hosts: [], origins: [], schemaRegistry: { url: cluster.httpUrl } },
  });
  await using _ = { [Symbol.asyncDispose]: () => gateway.stop() };
  const page = await browser.open(urlOf('/schemas', `http://localhost:${gateway.port}`));
  const dialog = page.getByRole('dialog');

  await page.getByText('External registry').waitFor();
  await link(page, 'parcels-value').click();
  await button(page, 'New version').waitFor();
  await button(page, 'Send record').click();
  await dialog.getByLabel('Message of the value').selectOption('Bag');
  await expect.poll(() => dialog.getByLabel('Value', { exact: true }).inputValue()).toContain('"id"');
  await button(dialog, 'Send').click();
  await page.getByLabel('Subject views').getByText('Topics').click();
  await link(page, 'parcels').click();
  await page.getByRole('cell', { name: /^\{"id":\d+\}$/ }).waitFor();

  await registry.setMode('parcels-value', 'READONLY');
  await link(page, 'Value schema').click();
  await page.getByText('The mode is READONLY').waitFor();
  await page.getByText('(default)').waitFor();
  expect(await page.getByRole('button', { name: changingButtons }).allInnerTexts()).toEqual([]);
  expect(browser.errors).toEqual([]);
  await page.close();
});
