import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { freePorts } from '../../support/ports.ts';
import { runCommand } from '../cluster.ts';
import { ConsoleBrowser, findAccessibilityProblems, hasChromium } from './console-browser.ts';

/** A busy machine may need this long to start a broker or to elect leaders. */
const timeout = 40_000;

describe.skipIf(!hasChromium)('the page "Cluster" of `up`', { timeout: 120_000 }, () => {
  let cluster: Program;
  let urls: string[];
  let api: KafkaHttp;
  let browser: ConsoleBrowser;

  beforeAll(async () => {
    const [port] = (await freePorts(3)) as [number];
    urls = [port, port + 1, port + 2].map((each) => `http://localhost:${each}`);
    cluster = runCommand(['up', '--memory', `--port=${port}`]);
    await cluster.until('3 brokers are ready.', { timeoutMs: 60_000 });
    api = createClient(urls);
    await api.createTopic({ name: 'orders', partitions: 6, replicationFactor: 3 });
    browser = await ConsoleBrowser.launch();
  }, 120_000);

  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    cluster?.signal('SIGINT');
    await cluster?.ended;
  });

  test("while a client writes, a user stops the console's own broker, sees its partitions move, and restarts the broker", async () => {
    const page = await browser.open(`${urls[0]}/console/cluster`);
    let written = 0;
    let isWriting = true;
    const writing = (async () => {
      while (isWriting) await api.writeRecords({ topic: 'orders', records: { value: written }, idempotencyKey: `record-${written++}` });
    })();

    // Brokers record events only after a page has asked for them.
    await page.waitForFunction(() => performance.getEntriesByType('resource').some(({ name }) => name.includes('/v1/events')));
    await page.getByRole('button', { name: 'Inject failure into broker 1' }).click({ timeout });
    expect(await findAccessibilityProblems(page)).toEqual([]);
    await page.getByRole('button', { name: 'Stop', exact: true }).click();

    await page.getByText('This page was loaded from broker 1').waitFor({ timeout });
    await page.getByText('Broker 1 is fenced').waitFor({ timeout });
    await page.getByRole('link', { name: 'Activity' }).click();
    await page
      .getByText(/now leads .* instead of broker 1/)
      .first()
      .waitFor({ timeout });
    await page.getByRole('figure').filter({ hasText: 'Records written per second' }).locator('canvas').waitFor({ timeout });
    expect(await findAccessibilityProblems(page)).toEqual([]);

    await page.getByRole('link', { name: 'Brokers' }).click();
    await page.getByRole('button', { name: 'Recover broker 1' }).click();
    await page.getByRole('row', { name: /^1 Running/ }).waitFor({ timeout });
    await page
      .getByText(/Broker 1 is fenced|was loaded from/)
      .first()
      .waitFor({ state: 'detached', timeout });
    isWriting = false;
    await writing;
    const { partitions } = await api.listPartitions({ topic: 'orders' });
    expect(partitions.reduce((sum, { latestOffset }) => sum + Number(latestOffset), 0)).toBe(written);
    expect(browser.errors).toEqual([]);
  });

  test('the console switches to another broker if the broker that served the page is paused', async () => {
    const page = await browser.open(`${urls[1]}/console/cluster`);
    await page.getByRole('button', { name: 'Inject failure into broker 2' }).click({ timeout });

    await page.getByRole('radio', { name: /^Pause/ }).check();
    await page.getByRole('button', { name: 'Pause', exact: true }).click();

    await page.getByText('This page was loaded from broker 2').waitFor({ timeout });
    await page.getByRole('button', { name: 'Recover broker 2' }).click();
    await page.getByRole('row', { name: /^2 Running/ }).waitFor({ timeout });
    expect(browser.errors).toEqual([]);
  });

  test('a setting of all brokers can be changed', async () => {
    const page = await browser.open(`${urls[2]}/console/cluster/settings?search=log.retention.ms`);

    await page.getByRole('button', { name: 'Change log.retention.ms' }).click({ timeout });
    await page.getByRole('textbox', { name: 'Value' }).fill('3600000');
    await page.getByRole('button', { name: 'Save' }).click();

    await page.getByText('Changed log.retention.ms.').waitFor({ timeout });
    expect((await api.getBrokerConfig({ broker: '1' })).config.find(({ name }) => name === 'log.retention.ms')).toMatchObject({
      value: '3600000',
      source: 'all brokers',
    });
    expect(await findAccessibilityProblems(page)).toEqual([]);
    expect(browser.errors).toEqual([]);
  });
});
