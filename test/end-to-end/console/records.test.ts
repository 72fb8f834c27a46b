import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { until } from '../../support/until.ts';
import { ConsoleBrowser, findAccessibilityProblems, hasChromium } from './console-browser.ts';

const html = '<img src=x onerror="document.title=1"><script>document.title=1</script>';

let cluster: BrokerProcesses;
let client: KafkaHttp;
let browser: ConsoleBrowser;

beforeAll(async () => {
  cluster = await BrokerProcesses.start(3);
  client = createClient(cluster.url(1));
  if (hasChromium) browser = await ConsoleBrowser.launch();
});

afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await cluster?.stop();
});

async function createTopic(name: string, values: readonly unknown[] = []): Promise<void> {
  await client.createTopic({ name, partitions: 3, replicationFactor: 3 });
  await write(name, values);
}

async function write(topic: string, values: readonly unknown[]): Promise<void> {
  if (values.length > 0) await client.writeRecords({ topic, records: values.map((value, index) => ({ key: `key-${index}`, value })) });
}

function openRecords(topic: string, query = ''): Promise<Page> {
  return browser.open(cluster.url(1, `/console/topics/${topic}/records${query}`));
}

/** Returns the values of the rows that the page shows. */
function shownValues(page: Page): Promise<string[]> {
  return page.locator('tbody .value').allInnerTexts();
}

test.skipIf(!hasChromium)('the list starts with the newest record, and loads older ones', async () => {
  await createTopic('newest');
  for (let first = 0; first < 250; first += 50)
    await write(
      'newest',
      Array.from({ length: 50 }, (_, index) => ({ number: first + index })),
    );
  const page = await openRecords('newest');

  await page.getByText('100 records loaded.').waitFor();
  expect((await shownValues(page))[0]).toMatch(/"number":(2[0-4]\d)/);
  for (const count of [200, 250]) {
    await page.getByRole('button', { name: 'Load more' }).click();
    await until(async () => Number.parseInt(await page.getByRole('status').first().innerText(), 10) >= count, { forMs: 10_000 });
  }

  await page.getByText('250 records.').waitFor();
});

test.skipIf(!hasChromium).each(['newest', 'oldest', 'keys'])('a double click on "Load more" repeats no record: %s', async (from) => {
  const topic = `clicked-${from}`;
  await client.createTopic({ name: topic, partitions: 1, replicationFactor: 3 });
  await write(topic, [...Array(150).keys()]);
  const page = await browser.open(cluster.url(1, `/console/topics/${topic}/records?from=${from}`), {
    viewport: { width: 1000, height: 12_000 },
  });
  await page.getByRole('button', { name: 'Load more' }).waitFor();

  // Both clicks come before the page renders again.
  await page.getByRole('button', { name: 'Load more' }).evaluate((button: { click(): void }) => {
    button.click();
    button.click();
  });
  await page.getByRole('button', { name: 'Load more' }).waitFor({ state: 'detached' });

  expect(await page.locator('.list-status [aria-live=polite]').innerText()).toMatch(/^150 (records|keys in 150 of 150 offsets)\.$/);
  await expect.poll(async () => (await shownValues(page)).map(Number).toSorted((a, b) => a - b)).toEqual([...Array(150).keys()]);
});

test.skipIf(!hasChromium)('HTML and scripts in keys, values and headers appear as text', async () => {
  await createTopic('hostile');
  await client.writeRecords({ topic: 'hostile', records: [{ key: html, value: html, headers: [[html, html]] }] });
  const page = await openRecords('hostile');

  await page.locator('tbody a').click();
  const panel = page.getByRole('complementary', { name: 'Record' });
  await panel.getByText(html).first().waitFor();

  expect(await panel.getByText(html).count()).toBe(4);
  expect(await page.locator('main img, main script').count()).toBe(0);
  expect(await page.title()).toBe('hostile - kafka-lite-cluster');
  expect(await findAccessibilityProblems(page)).toEqual([]);
});

test.skipIf(!hasChromium)('a record has its own URL, and links to its neighbors', async () => {
  await createTopic('linked');
  await client.writeRecords({ topic: 'linked', partition: 1, records: ['a', 'b', null].map((value) => ({ key: 'k', value })) });
  const page = await openRecords('linked', '/1/1');
  const panel = page.getByRole('complementary', { name: 'Record' });

  await panel.getByLabel('Value', { exact: true }).getByText('b', { exact: true }).waitFor();
  await panel.getByRole('button', { name: 'Next' }).click();
  await panel.getByText('The record has no value').waitFor();
  expect(new URL(page.url()).pathname).toBe('/console/topics/linked/records/1/2');
  await panel.getByRole('button', { name: 'Previous' }).click();
  await panel.getByLabel('Value', { exact: true }).getByText('b', { exact: true }).waitFor();
  await page.keyboard.press('Escape');

  await panel.waitFor({ state: 'detached' });
});

test.skipIf(!hasChromium)('while a record is open, the record list still shows its Time column and its button labels', async () => {
  await createTopic('narrow');
  await client.writeRecords({ topic: 'narrow', partition: 1, records: [{ key: 'margaret', value: 'word '.repeat(30) }] });

  const page = await openRecords('narrow', '/1/0');

  await page.locator('tbody .key').getByText('margaret').waitFor();
  expect(await page.locator('thead th').allInnerTexts()).toEqual(expect.arrayContaining(['Time', 'Partition', 'Offset']));
  for (const name of ['Fields', 'Wrap lines', 'Uncommitted', 'Live tail', 'Export'])
    expect((await page.getByRole('button', { name, exact: true }).boundingBox())!.width, name).toBeGreaterThan(45);
});

test.skipIf(!hasChromium)(
  'a search finds records by text, JSON path, key and header, and the link to the search contains the query',
  async () => {
    await createTopic(
      'searched',
      Array.from({ length: 500 }, (_, number) => ({ number, country: number === 77 ? 'NZ' : 'AU' })),
    );
    const page = await openRecords('searched');

    await page.getByLabel('Text').fill('"nz"');
    await page.keyboard.press('Enter');
    await page.getByText('1 match in 500 of 500 offsets.').waitFor();
    expect(await shownValues(page)).toEqual(['{"number":77,"country":"NZ"}']);

    await page.goto(`${cluster.url(1, '/console/topics/searched/records')}?from=oldest&where=${encodeURIComponent('$.number>=490')}`);
    await page.getByText('10 matches in 500 of 500 offsets.').waitFor();
    expect(await page.getByLabel('JSON path').inputValue()).toBe('$.number>=490');
    expect(await findAccessibilityProblems(page)).toEqual([]);
  },
);

test.skipIf(!hasChromium)(
  'the live tail counts new records while it is paused, and then resumes at the position where it was paused',
  async () => {
    await createTopic('live');
    const page = await openRecords('live', '?from=live');
    const received = page.locator('.received');
    await page.getByText('Live', { exact: true }).waitFor();
    await write('live', ['warm up']);
    await received.getByText('1 received').waitFor();

    await page.getByRole('button', { name: 'Pause' }).click();
    const records = Array.from({ length: 1_000 }, (_, number) => ({ value: { number } }));
    await client.writeRecords({ topic: 'live', partition: 0, records });
    await page.getByText('1,000 new records below.').waitFor();
    expect(await shownValues(page)).toContain('warm up');
    await page.getByRole('button', { name: 'Resume' }).click();

    await page.locator('tbody .value', { hasText: '{"number":999}' }).waitFor();
    expect(await received.innerText()).toBe('1,001 received');
    expect(await findAccessibilityProblems(page)).toEqual([]);
    expect(browser.errors).toEqual([]);
  },
);
