import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { copyFile, mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as fc from 'fast-check';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { createWriter, readMetadata } from '#client';
import { Transactions } from '#client/producer/transactions.ts';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { run, runSuccessfully } from '../../support/processes.ts';
import { ConsoleBrowser, hasChromium } from './console-browser.ts';

describe.skipIf(!hasChromium)('the export of the web console', { timeout: 600_000 }, () => {
  let brokers: BrokersInProcess;
  let api: KafkaHttp;
  let browser: ConsoleBrowser;

  beforeAll(async () => {
    brokers = await BrokersInProcess.start(1, { 'log.retention.ms': '-1' });
    api = createClient(brokers.url(0, ''));
    browser = await ConsoleBrowser.launch();
  });
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await brokers?.[Symbol.asyncDispose]();
  });

  const urlOf = (topic: string, query = '') => brokers.url(0, `/console/topics/${topic}/records?${query}`);
  const linesOf = (path: string) => readFileSync(path, 'utf8').split('\n').slice(0, -1);

  async function startExport(page: Page, format: 'ndjson' | 'csv'): Promise<void> {
    await page.getByRole('button', { name: 'Export' }).click();
    await page.getByRole('dialog').getByLabel('Format').selectOption(format);
    await page.getByRole('dialog').getByRole('button', { name: 'Export' }).click();
  }

  /** Exports as in Firefox, which has no save dialog for scripts. @returns the path of the downloaded file */
  async function download(page: Page, format: 'ndjson' | 'csv'): Promise<string> {
    await page.evaluate('window.showSaveFilePicker = undefined');
    const [file] = await Promise.all([page.waitForEvent('download', { timeout: 300_000 }), startExport(page, format)]);
    return file.path();
  }

  /** Loads the whole list, and returns its rows as `PARTITION/OFFSET`. The viewport must have room for them. */
  async function readList(page: Page): Promise<string[]> {
    const status = page.locator('.list-status');
    const rows = page.locator('.records-view').getByRole('row').getByRole('link');
    await expect
      .poll(async () => {
        await page.evaluate("[...document.querySelectorAll('.list-status button')].find((b) => b.textContent === 'Load more')?.click()");
        const isIdle = (await status.locator('[aria-live=polite]').count()) === 1;
        const text = await status.innerText();
        return isIdle && !text.includes('Load more') && Number.parseInt(text, 10) === (await rows.count());
      })
      .toBe(true);
    const links = await rows.evaluateAll((all) => all.map((each) => each.getAttribute('href')!));
    return links.map((link) => /records\/(\d+\/\d+)/.exec(link)![1]!);
  }

  const start = Date.UTC(2020, 0, 1);
  const batches = fc.array(
    fc.record({
      partition: fc.nat(2),
      end: fc.constantFrom(undefined, undefined, 'commit', 'abort'),
      records: fc.array(
        fc.record({
          key: fc.constantFrom(null, 'a', 'b', 'c', 'd', 'e').map((key) => (key === null ? null : Buffer.from(key))),
          value: fc.oneof(fc.constantFrom(null, 'Ørjan', '{"n":1}', '{"n":2,"name":"ørjan"}', '{"n":3}'), fc.string()),
          headers: fc.constantFrom([], [{ key: 'type', value: 'paid' }]),
          timestamp: fc.nat(20).map((second) => BigInt(start + second * 1_000)),
        }),
        { minLength: 1, maxLength: 20, size: 'max' },
      ),
    }),
    { minLength: 8, maxLength: 14 },
  );
  const filters = fc.subarray(['key=a', 'text=ørjan', 'where=$.n>1', 'header=type:paid', 'partition=0,2', 'uncommitted=true'], {
    maxLength: 2,
  });
  const orders = [
    'from=newest',
    'from=oldest',
    'from=keys',
    `from=time&time=${new Date(start + 15_000).toISOString()}`,
    'partition=1&from=offset&offset=1',
  ];

  test('an export has the records of the list, in each order and with each filter', async () => {
    const page = await browser.open(urlOf('none'), { viewport: { width: 1000, height: 12_000 } });
    const { cluster } = brokers.brokers[0]!;
    let [topics, compared] = [0, 0];
    const property = fc.property(batches, fc.array(filters, { minLength: 5, maxLength: 5 }), async (written, chosen) => {
      const name = `random-${topics++}`;
      await api.createTopic({ name, partitions: 3 });
      const topic = (await readMetadata(cluster, [name])).topics.get(name)!;
      await api.writeRecords({ topic: name, partition: 1, records: [{ value: 'first', timestamp: start }] });
      for (const { partition, end, records } of written) {
        const transactions = end && (await Transactions.start(cluster, name));
        await transactions?.addPartition(name, partition);
        await createWriter(cluster, topic, partition, transactions && { ...transactions, newIdentity: 'never' }).write(records);
        await transactions?.end(end!);
      }
      // Starting again waits for the last marker.
      await Transactions.start(cluster, name);
      for (const [index, order] of orders.entries()) {
        const query = [order, ...chosen[index]!].join('&');
        await page.goto(urlOf(name, query));
        const list = await readList(page);
        const file = linesOf(await download(page, 'ndjson')).map((line) => `${JSON.parse(line).partition}/${JSON.parse(line).offset}`);
        // A forward read orders only the records of each partition. How partitions alternate depends on the pages.
        const isPaged = list.length > 100 && !/newest|keys/.test(order);
        const inOrder = (rows: string[]) => (isPaged ? rows.toSorted((a, b) => Number(a[0]) - Number(b[0])) : rows);
        expect(inOrder(file), query).toEqual(inOrder(list));
        compared += list.length;
      }
    });

    await fc.assert(property, { numRuns: 5, endOnFailure: true });

    expect(compared).toBeGreaterThan(100);
  });

  test('an export has more records than the list can keep, even if they have one timestamp', async () => {
    await api.createTopic({ name: 'many', partitions: 1 });
    const records = Array.from({ length: 10_000 }, () => ({ value: 1, timestamp: start }));
    for (let count = 0; count < 11; count++) await api.writeRecords({ topic: 'many', records });

    const lines = linesOf(await download(await browser.open(urlOf('many')), 'ndjson'));

    expect([lines.length, new Set(lines).size]).toEqual([110_000, 110_000]);
  });

  test('the export of the live view has the records that it shows', async () => {
    await api.createTopic({ name: 'followed', partitions: 1 });
    await api.writeRecords({ topic: 'followed', records: [{ value: 'seen earlier' }] });
    const page = await browser.open(urlOf('followed', 'from=live&text=seen'));
    await expect
      .poll(async () => {
        await api.writeRecords({ topic: 'followed', records: [{ value: 'seen' }, { value: 'other' }] });
        return page.getByRole('row', { name: /seen/ }).count();
      })
      .toBeGreaterThan(0);

    const values = linesOf(await download(page, 'ndjson')).map((line) => JSON.parse(line).value);
    expect(new Set(values)).toEqual(new Set(['seen']));
  });

  test.skipIf(!thirdParty.libreOffice)('LibreOffice reads each key and value of a CSV file as text', async () => {
    const formulas = [
      '=1+1',
      '\r=1+1',
      '\n=1+1',
      '\t=1+1',
      ' =1+1',
      '＝1+1',
      '+1',
      '-1+1',
      '@SUM(1)',
      '#N/A',
      'a",=1+1',
      'a;=1+1',
      'a\r\n=1+1',
    ];
    const typed = ['007', '1e5', '１２', '12345678901234567890', '1,000', '5%', '$5', '(5)', '1 1/2', '.5', 'TRUE', 'false'];
    const times = ['2024-01-02', '2024-01-02T03:04:05', '1/2/24', '12:30', '1:30 PM', 'Jan 5', '5-Mar', 'SEPT2', 'Monday, January 5, 2024'];
    const texts = [...formulas, ...typed, ...times, 'Ørjan', 'order-17', '{"a":1}', "'quoted"];
    await api.createTopic({ name: '2024-01-02', partitions: 1 });
    await api.writeRecords({
      topic: '2024-01-02',
      records: [...texts, Uint8Array.of(0x89, 0x50, 0x4e, 0x47)].map((key) => ({ key, value: key })),
    });
    await using directory = await mkdtempDisposable(join(tmpdir(), 'export-'));
    const csv = join(directory.path, 'records.csv');
    await copyFile(await download(await browser.open(urlOf('2024-01-02', 'from=oldest')), 'csv'), csv);

    // The least careful import: comma, semicolon and tab separate cells, quotes do not mean text, special numbers are detected, formulas run.
    const filter = '--infilter=CSV:44/59/9,34,76,1,,1033,false,true,false,false,true,0,true';
    const profile = `-env:UserInstallation=${pathToFileURL(join(directory.path, 'profile'))}`;
    await runSuccessfully('soffice', [profile, '--headless', filter, '--convert-to', 'fods', '--outdir', directory.path, csv], {
      timeoutMs: 300_000,
    });

    const sheet = readFileSync(join(directory.path, 'records.fods'), 'utf8');
    const rows = [...sheet.matchAll(/<table:table-row.*?<\/table:table-row>/gs)]
      .slice(1)
      .map(([row]) =>
        [...row.matchAll(/<table:table-cell([^>]*)>/g)].flatMap(([, cell]) =>
          Array(Number(/repeated="(\d+)"/.exec(cell!)?.[1] ?? 1)).fill(/office:value-type="(\w+)"/.exec(cell!)?.[1]),
        ),
      );
    expect(sheet).not.toContain('table:formula');
    expect(rows.map((types, index) => [texts[index], types[0], types[4], types[5]])).toEqual(
      [...texts, undefined].map((text) => [text, 'string', 'string', 'string']),
    );
    expect(sheet).toContain('89 50 4e 47');
    expect(sheet).toContain('<text:p>Ørjan</text:p>');
  });

  test.skipIf(!thirdParty.xvfb || !thirdParty.xdotool)(
    "the browser's own save dialog can be cancelled, and then saves the file",
    async () => {
      await api.createTopic({ name: 'picked', partitions: 1 });
      await api.writeRecords({ topic: 'picked', records: [{ value: 1 }, { value: 2 }] });
      // Headless Chromium has no save dialog. This X server picks a free display, and prints its number.
      const server = spawn('Xvfb', ['-displayfd', '1', '-nolisten', 'tcp', '-screen', '0', '1400x1000x24'], {
        stdio: ['ignore', 'pipe', 'ignore'],
      });
      onTestFinished(() => void server.kill());
      const display = `:${String((await once(server.stdout, 'data'))[0]).trim()}`;
      const xdotool = (...args: string[]) => run('xdotool', args, { env: { ...process.env, DISPLAY: display } });
      const findDialog = async () => (await xdotool('search', '--onlyvisible', '--name', 'can see edits|^Save')).stdout.trim();
      const focusDialog = async () => {
        await expect.poll(findDialog).not.toBe('');
        await xdotool('windowfocus', '--sync', await findDialog());
      };
      await using directory = await mkdtempDisposable(join(tmpdir(), 'export-'));
      await using headed = await ConsoleBrowser.launch([], display);
      const page = await headed.open(urlOf('picked'));
      const path = join(directory.path, 'chosen.ndjson');

      await startExport(page, 'ndjson');
      await focusDialog();
      await xdotool('key', 'Escape');
      await expect.poll(findDialog).toBe('');
      await page.getByRole('dialog').getByRole('button', { name: 'Export' }).click({ trial: true });
      expect(await page.getByRole('alert').count()).toBe(0);
      await page.getByRole('dialog').getByRole('button', { name: 'Export' }).click();
      await focusDialog();
      await xdotool('key', 'ctrl+a');
      await xdotool('type', path);
      // Press Save with its shortcut, because Chromium makes Cancel the default button.
      await xdotool('key', 'alt+s');

      await expect.poll(() => existsSync(path)).toBe(true);
      await page.getByText('Exported 2 records.').waitFor();
      expect(linesOf(path).map((line) => JSON.parse(line).value)).toEqual(['2', '1']);
      expect(headed.errors).toEqual([]);
    },
  );

  test('no script has failed', () => {
    expect(browser.errors).toEqual([]);
  });
});
