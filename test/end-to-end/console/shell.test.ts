import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createClient } from '#http/client/index.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { until } from '../../support/until.ts';
import { ConsoleBrowser, findAccessibilityProblems, findTouchingPanels, hasChromium } from './console-browser.ts';

let cluster: BrokerProcesses;
let browser: ConsoleBrowser;

beforeAll(async () => {
  cluster = await BrokerProcesses.start(3, { args: ['--config', 'cluster.name=Staging'] });
  browser = await ConsoleBrowser.launch();
});

afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await cluster?.stop();
});

test.skipIf(!hasChromium)('/docs has the colors and the font of the console, and fits a phone', async () => {
  const options = { colorScheme: 'dark', viewport: { width: 390, height: 800 } } as const;
  const look = '(({ color, backgroundColor, font }) => ({ color, backgroundColor, font }))(getComputedStyle(document.body))';
  const page = await browser.open(cluster.url(1, '/console/'), options);
  const expected = await page.evaluate(look);

  await page.goto(cluster.url(1, '/docs/errors'));

  expect(await page.evaluate(look)).toEqual(expected);
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
  expect(await findAccessibilityProblems(page)).toEqual([]);
  expect(browser.errors).toEqual([]);
});

// The tests use the topics of the previous ones.
describe.skipIf(!hasChromium)('the page "Overview"', { timeout: 90_000 }, () => {
  const timeout = 40_000;

  test("the console of a new cluster opens on the overview, which shows the cluster's name, its health and the first steps", async () => {
    const page = await browser.open(cluster.url(1, '/'));

    await page.getByRole('heading', { name: 'Staging' }).waitFor();
    await page.getByText('Healthy').waitFor({ timeout });
    await page.getByRole('heading', { name: 'There are no topics yet' }).waitFor();

    expect(new URL(page.url()).pathname).toBe('/console/overview');
    expect(await findAccessibilityProblems(page)).toEqual([]);
    expect(browser.errors).toEqual([]);
    await page.close();
  });

  test('the overview shows earlier traffic and lagging groups, and loads less than 100 KB of code', async () => {
    const api = createClient(cluster.url(1));
    for (const [topic, count] of [['clicks', 500] as const, ['orders', 20] as const]) {
      await api.createTopic({ name: topic, partitions: 3, replicationFactor: 3 });
      await api.writeRecords({ topic, records: Array.from({ length: count }, (_, value) => ({ value, partition: 0 })) });
    }
    await api.commitGroupOffsets({ group: 'billing', offsets: [{ topic: 'orders', partition: 0, offset: 5 }] });
    await until(async () => (await api.getHistory()).topics.length === 2, { forMs: timeout });
    const page = await browser.open('about:blank');
    const files: Promise<Buffer>[] = [];
    page.on('response', (response) => response.url().includes('/console/') && files.push(response.body()));
    // Stops the timer that preloads the other pages.
    await page.addInitScript('const { setTimeout: set } = window; window.setTimeout = (run, ms) => (ms === 3000 ? 0 : set(run, ms))');

    await page.goto(cluster.url(1, '/console/'));

    await page.getByRole('figure').filter({ hasText: 'Records per second' }).locator('canvas').waitFor({ timeout });
    await page.getByRole('row', { name: /^billing No members 15/ }).waitFor({ timeout });
    const topics = page.getByRole('region', { name: 'Busiest topics' }).getByRole('link');
    await topics.first().waitFor();
    expect(await topics.allTextContents()).toEqual(['clicks', 'orders']);
    expect(files.length).toBeGreaterThan(3);
    expect((await Promise.all(files)).reduce((sum, file) => sum + gzipSync(file).length, 0)).toBeLessThan(100_000);
    expect(await findTouchingPanels(page)).toEqual([]);
    expect(await findAccessibilityProblems(page)).toEqual([]);

    await page.getByRole('link', { name: 'billing' }).click();
    await page
      .getByRole('figure')
      .filter({ hasText: /^Lag .*Offsets 15$/ })
      .locator('canvas')
      .waitFor();
    expect(browser.errors).toEqual([]);
    await page.close();
  });

  test('the overview names a broker that is down, and links to the affected topics', async () => {
    await cluster.kill(3, 'SIGTERM');
    const page = await browser.open(cluster.url(1, '/console/'));

    await page.getByRole('region', { name: 'Failures' }).getByText('Broker 3 is fenced').waitFor({ timeout });
    expect(await findAccessibilityProblems(page)).toEqual([]);
    await page.getByRole('region', { name: 'Warnings' }).getByRole('link', { name: 'Show the topics' }).click({ timeout });

    await page.getByRole('heading', { name: 'Topics' }).waitFor();
    await page.getByRole('link', { name: 'clicks' }).waitFor();
    expect(browser.errors).toEqual([]);
  });

  test('without a controller, the panels of the overview do not touch each other', async () => {
    await cluster.kill(2);
    const page = await browser.open(cluster.url(1, '/console/'));

    await page.getByText('unknown, because brokers are missing').waitFor({ timeout });
    await page.getByRole('figure').filter({ hasText: 'Data per second' }).locator('canvas').waitFor({ timeout });

    expect(await findTouchingPanels(page)).toEqual([]);
  });
});
