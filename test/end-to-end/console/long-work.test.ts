import { spawn } from 'node:child_process';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { collectOutput } from '../../support/processes.ts';
import { ConsoleBrowser, hasChromium } from './console-browser.ts';

describe.skipIf(!hasChromium)('resends and clones in the web console', { timeout: 300_000 }, () => {
  let brokers: BrokersInProcess;
  let api: KafkaHttp;
  let browser: ConsoleBrowser;

  beforeAll(async () => {
    brokers = await BrokersInProcess.start(1);
    api = createClient(brokers.url(0, ''));
    browser = await ConsoleBrowser.launch();
  });
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await brokers?.[Symbol.asyncDispose]();
  });

  const open = (topic: string) => browser.open(brokers.url(0, `/console/topics/${topic}`));
  const press = (page: Page, name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
  const shows = (page: Page, text: string | RegExp) => page.getByText(text).waitFor({ timeout: 60_000 });

  /** Reads as a read_uncommitted consumer does, so that aborted records count. */
  async function recordsOf(topic: string) {
    const all = await Array.fromAsync(
      api.readRecords({ topic, from: 'earliest', until: 'latest', isolation: 'read_uncommitted', value: 'text' }),
    );
    return all.filter(({ transaction }) => !transaction?.state.endsWith('Marker'));
  }

  async function expectEachOnce(topic: string, count: number): Promise<void> {
    const values = (await recordsOf(topic)).map(({ value }) => value);
    expect([values.length, new Set(values).size]).toEqual([count, count]);
  }

  async function openResend(page: Page, target: string): Promise<void> {
    await page.getByRole('button', { name: 'Resend dead letters' }).click();
    await page.getByLabel(`Trust the headers that name ${target}`, { exact: true }).check();
    await shows(page, /^Writes [\d,]+ records? back to/);
  }

  test('after Cancel and after a lost response, a resend continues with the dead letters that remain', async () => {
    for (const name of ['jobs', 'jobs.dlq']) await api.createTopic({ name, partitions: 1 });
    const headers = { '__connect.errors.topic': 'jobs' };
    await api.writeRecords({ topic: 'jobs.dlq', records: Array.from({ length: 1_000 }, (_, value) => ({ value, headers })) });
    const page = await open('jobs.dlq');
    const cancelled = Promise.withResolvers<void>();
    let requests = 0;
    await page.route('**/records/resend', async (route) => {
      if (++requests === 2) await cancelled.promise;
      if (requests !== 3) return route.continue();
      await route.fetch();
      await route.abort();
    });

    await openResend(page, 'jobs');
    await press(page, 'Resend');
    await shows(page, 'Resent 200 so far.');
    await press(page, 'Cancel');
    cancelled.resolve();
    await shows(page, 'Stopped. Resent 400 dead letters.');
    await openResend(page, 'jobs');
    await press(page, 'Resend');
    await shows(page, 'Already resent: 600 dead letters.');
    await press(page, 'Resend');

    await shows(page, 'All dead letters in this topic were resent.');
    await expectEachOnce('jobs', 1_000);
  });

  test('a clone is created only when the server says that the copy is complete', async () => {
    await api.createTopic({ name: 'orders', partitions: 3 });
    for (let first = 0; first < 50_000; first += 10_000)
      await api.writeRecords({ topic: 'orders', records: Array.from({ length: 10_000 }, (_, index) => ({ value: first + index })) });
    const page = await open('orders');
    let requests = 0;
    await page.route('**/records/copy', async (route) => {
      if (++requests === 1) return route.abort();
      if (requests > 2) return route.continue();
      // The response ends before its last line.
      await route.fulfill({ response: await route.fetch({ timeout: 0 }), body: '{"copied":7,"part":0.1}\n' });
    });
    await page.getByRole('button', { name: 'Clone' }).click();
    await page.getByLabel(/^Copy .* with keys/).check();
    await page.getByLabel('Partitions').fill('2');
    await shows(page, 'Copied records keep their partition. Use at least 3.');
    await page.getByLabel('Partitions').fill('3');

    await press(page, 'Create topic');
    await shows(page, 'The broker does not respond');
    await press(page, 'Continue');
    await shows(page, 'The server has stopped before the copy was complete.');
    await press(page, 'Continue');

    await shows(page, 'Created orders-copy.');
    await expectEachOnce('orders-copy', 50_000);
    expect((await api.listGroups({})).groups.map(({ group }) => group)).not.toContain('copy-to-orders-copy');
  });

  describe('an import', () => {
    /** Opens the import of 6,000 records, which take two requests. Record 5,501 is older than the retention. */
    async function openImport(topic: string): Promise<Page> {
      await api.createTopic({ name: topic, partitions: 1, config: { 'retention.ms': '7d' } });
      const lines = Array.from({ length: 6_000 }, (_, value) => JSON.stringify({ value, ...(value === 5_500 && { timestamp: 1.6e12 }) }));
      const page = await open(topic);
      await page.getByRole('button', { name: 'Send record' }).click();
      await page.getByLabel('Input').selectOption('several');
      const file = { name: 'records.ndjson', mimeType: 'text/plain', buffer: Buffer.from(lines.join('\n')) };
      await page.getByLabel('File', { exact: true }).setInputFiles(file);
      await shows(page, 'Writes 6,000 records');
      return page;
    }

    test('writes each record once, even if the user changes an option after an error', async () => {
      const page = await openImport('imported');
      await press(page, 'Send');
      await shows(page, '5,000 records written, but not record 5501: imported would delete');

      await page.getByLabel('Keep the timestamps').uncheck();
      await press(page, 'Send');

      await shows(page, 'Wrote 6,000 records');
      await expectEachOnce('imported', 6_000);
    });

    test('reports no success if the user retries a file that cannot be read any more', async () => {
      const page = await openImport('unreadable');
      await page.evaluate("Blob.prototype.stream = () => { throw new Error('The file has changed.') }; 0");

      for (const _ of [1, 2]) {
        await press(page, 'Send');
        await page.locator('dialog [type=submit]:enabled').waitFor();
        await shows(page, 'The file has changed.');
      }

      expect(await page.locator('.toast').count()).toBe(0);
    });

    test('says after Cancel that it has written a part', async () => {
      const page = await openImport('stopped');
      let requests = 0;
      await page.route(/stopped\/records\?allowExpired/, (route) => (++requests === 1 ? route.continue() : undefined));
      await press(page, 'Send');
      await shows(page, /5,000 records of/);

      await press(page, 'Cancel');

      await shows(page, 'Stopped. Wrote at least 5,000 records to stopped.');
    });
  });

  test('a cancelled clone continues when the user clones to the same name', async () => {
    await api.createTopic({ name: 'bills', partitions: 1 });
    await api.writeRecords({ topic: 'bills', records: Array.from({ length: 1_000 }, (_, value) => ({ value })) });
    const page = await open('bills');
    const clone = async (action: string) => {
      await page.getByRole('button', { name: 'Clone' }).click();
      await page.getByLabel(/^Copy .* with keys/).check();
      await press(page, action);
    };
    await page.route('**/records/copy', (route) => route.abort(), { times: 1 });
    await clone('Create topic');
    await shows(page, 'The broker does not respond');
    await press(page, 'Cancel');

    await clone('Continue the copy');

    await shows(page, 'Created bills-copy.');
    await expectEachOnce('bills-copy', 1_000);
  });

  describe.skipIf(!thirdParty.deadLetterWriters)('dead letters of other frameworks', () => {
    const original = { partition: 1, key: { base64: '/wA=' }, value: 'not JSON', headers: [['trace', 't1']] as [string, string][] };

    /** Runs a Java program until the record has become a dead letter. Then resends it in the console. */
    async function expectResent(topic: string, letters: string, args: readonly string[]): Promise<void> {
      for (const name of [topic, `${topic}-retry`, letters]) await api.createTopic({ name, partitions: 2 });
      await api.writeRecords({ topic, records: [original] });
      const options = ['-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Dorg.slf4j.simpleLogger.defaultLogLevel=error'];
      const java = spawn('java', [...options, '-cp', `${thirdParty.deadLetterWriters}/*`, ...args], {
        stdio: ['ignore', 'ignore', 'pipe'],
      });
      const errors = collectOutput(java, 'stderr');
      onTestFinished(() => void java.kill('SIGKILL'));
      await expect
        .poll(async () => java.exitCode !== null || (await recordsOf(letters)).length > 0, { timeout: 200_000, interval: 500 })
        .toBe(true);
      expect(java.exitCode, errors()).toBeNull();
      java.kill('SIGKILL');
      const page = await open(letters);

      await openResend(page, topic);
      await press(page, 'Resend');

      await shows(page, 'Resent 1 dead letter.');
      expect(await recordsOf(topic)).toMatchObject([original, original]);
    }

    test.each(['handled', 'retried'])('a dead letter of the Spring listener "%s" returns to its partition as it was', async (topic) => {
      const source = join(import.meta.dirname, '../../compatibility/clients/dead-letters/FailingListeners.java');

      await expectResent(topic, `${topic}-dlt`, [source, brokers.bootstrap, topic]);
    });

    test('a dead letter of Kafka Connect returns to its partition as it was', async () => {
      await using directory = await mkdtempDisposable(join(tmpdir(), 'connect-'));
      const [worker, sink] = [join(directory.path, 'worker.properties'), join(directory.path, 'sink.properties')];
      await writeFile(
        worker,
        `bootstrap.servers=${brokers.bootstrap}
        listeners=http://localhost:0
        plugin.discovery=service_load
        offset.storage.file.filename=${join(directory.path, 'offsets')}
        key.converter=org.apache.kafka.connect.converters.ByteArrayConverter
        value.converter=org.apache.kafka.connect.json.JsonConverter`,
      );
      await writeFile(
        sink,
        `name=sink
        connector.class=org.apache.kafka.connect.file.FileStreamSinkConnector
        topics=converted
        errors.tolerance=all
        errors.deadletterqueue.topic.name=converted.dlq
        errors.deadletterqueue.context.headers.enable=true`,
      );

      await expectResent('converted', 'converted.dlq', ['org.apache.kafka.connect.cli.ConnectStandalone', worker, sink]);
    });
  });

  test('no script has failed', () => {
    expect(browser.errors).toEqual([]);
  });
});
