/** How pages load: in a hidden tab, for a user without rights, and over a slow connection. */
import { Kafka, logLevel } from 'kafkajs';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { type KafkaCluster, startCluster } from '#embed';
import { ConsoleBrowser, hasChromium } from './console-browser.ts';

const eventually = { timeout: 30_000 };

describe.skipIf(!hasChromium)('the pages of the console', { timeout: 400_000 }, () => {
  let cluster: KafkaCluster;
  let browser: ConsoleBrowser;
  let opened: Page[] = [];
  /** The path of each kind of page, such as `/topics/orders/settings`. */
  let paths: string[];

  const urlOf = (path: string) => `https://localhost:${cluster.ports[0]}${path}`;
  const loginOf = (user: string) => `Basic ${btoa(`${user}:secret`)}`;

  async function open(user: string): Promise<Page> {
    const page = await browser.open('about:blank', { ignoreHTTPSErrors: true });
    opened.push(page);
    await page.addInitScript(`sessionStorage.setItem('authorization', '${loginOf(user)}')`);
    return page;
  }

  /** Waits until the page has loaded everything. @returns its text */
  async function settledText(page: Page): Promise<string> {
    await page.locator('main h1').waitFor(eventually);
    await page.getByText(/^Version \d+\.\d+/).waitFor(eventually);
    await vi.waitFor(async () => expect(await page.locator('main').innerText()).not.toMatch(/Loading/), eventually);
    return page.locator('main').innerText();
  }

  /** Follows the links of the console, so that the tests also cover pages that are added later. */
  async function findPaths(page: Page): Promise<string[]> {
    const found = new Set(['/console/overview']);
    for (const path of found) {
      await page.goto(urlOf(path));
      await settledText(page);
      const links = await page
        .locator('a[href^="/console/"]')
        .evaluateAll((all) => all.map((link) => link.getAttribute('href')!.split('?')[0]!));
      for (const link of links) if (!link.includes('/_')) found.add(link);
    }
    return [...found];
  }

  beforeAll(async () => {
    cluster = await startCluster({
      brokers: 3,
      topics: { orders: { partitions: 1 } },
      security: {
        users: { admin: 'secret', nobody: 'secret', watcher: 'secret' },
        acls: [
          { user: 'admin', topic: '*', group: '*', transactionalId: '*', cluster: true, allow: 'all' },
          { user: 'watcher', topic: '*', cluster: true, allow: 'describe' },
        ],
      },
    });
    await cluster.produce('orders', { key: 'alice', value: 'tea' });
    await cluster.registerSchema('orders', 'orders-key', { schema: '"string"' });
    browser = await ConsoleBrowser.launch();
    const page = await open('admin');
    const data = { offsets: [{ topic: 'orders', partition: 0, offset: 0 }] };
    const committed = await page.request.put(urlOf('/v1/groups/billing/offsets'), { data, headers: { authorization: loginOf('admin') } });
    expect(committed.ok()).toBe(true);
    const producer = new Kafka({ ...cluster.clientSettings('admin').kafkajs, logLevel: logLevel.NOTHING }).producer({
      transactionalId: 'shop',
    });
    await producer.connect();
    await (await producer.transaction()).abort();
    await producer.disconnect();
    paths = await findPaths(page);
    await page.close();
  }, 400_000);

  afterEach(async () => {
    await Promise.all(opened.map((page) => page.context().close()));
    opened = [];
    expect(browser.errors).toEqual([]);
  });

  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await cluster?.close();
  });

  test('the links of the console lead to the pages of each kind of thing', () => {
    const deepest = ['topics/orders/records/0/0', 'groups/billing/settings', 'schemas/orders-key', 'transactions/shop', 'access/quotas'];

    expect(paths).toEqual(expect.arrayContaining(deepest.map((path) => `/console/${path}`)));
  });

  test('each page that was opened in a hidden tab loads when the tab becomes visible', async () => {
    const [visible, hidden] = [await open('admin'), await open('admin')];
    // Playwright keeps all tabs visible.
    await hidden.addInitScript(`Object.defineProperty(document, 'hidden', { get: () => !globalThis.isShown })`);
    const controlsOf = (page: Page) => page.locator('main').locator('button, h1, h2, th').allTextContents();

    for (const path of paths) {
      await Promise.all([visible.goto(urlOf(path)), hidden.goto(urlOf(path))]);
      await hidden
        .getByText(/Loading the|^Clients$/)
        .first()
        .waitFor(eventually);

      await hidden.evaluate(`globalThis.isShown = true; document.dispatchEvent(new Event('visibilitychange'))`);

      await Promise.all([settledText(visible), settledText(hidden)]);
      const isSame = async () => expect(await controlsOf(hidden), path).toEqual(await controlsOf(visible));
      await vi.waitFor(isSame, eventually);
    }
  });

  test('each page tells a user without rights what is missing, and neither shows an error nor says that nothing exists', async () => {
    const page = await open('nobody');

    for (const path of paths) {
      await page.goto(urlOf(path));

      const text = await settledText(page);
      expect.soft(text, path).toMatch(/nobody cannot see|that nobody may describe/);
      expect.soft(text, path).not.toMatch(/ yet\b|may have been deleted|has failed|failover|orders-0|\btea\b/);
      expect.soft(await page.getByRole('alert').allInnerTexts(), path).toEqual([]);
    }
  });

  test('no page shows an error or a record to a user who may only describe topics and the cluster', async () => {
    const page = await open('watcher');

    for (const path of [...paths, '/console/topics/orders?from=live']) {
      await page.goto(urlOf(path));

      expect.soft(await settledText(page), path).not.toMatch(/has failed|failover|\btea\b|There are no records/);
      expect.soft(await page.getByRole('alert').allInnerTexts(), path).toEqual([]);
    }
    await page.getByText('watcher cannot see the records. An ACL must allow READ').waitFor(eventually);
  });

  test('the overview names the missing right for a group that the user may list, but not describe', async () => {
    const page = await open('watcher');

    await page.goto(urlOf('/console/overview'));

    await page.getByText('The lag of 1 group is hidden. An ACL must allow DESCRIBE on the group.').waitFor(eventually);
    expect(await page.getByText(/No answer about|No group is behind/).count()).toBe(0);
  });

  test("while the settings of a broker load, the page does not show another broker's settings", async () => {
    const page = await open('admin');
    await page.goto(urlOf('/console/cluster/settings?broker=1&search=node.id'));
    await page.getByText('node.id', { exact: true }).waitFor(eventually);
    await page.route('**/v1/brokers/2/config*', () => {});

    await page.getByLabel('Settings of').selectOption('2');

    await page.getByText('Loading the settings').waitFor();
    expect(await page.getByText('node.id', { exact: true }).count()).toBe(0);
  });

  test('the command palette opens a topic if Enter is pressed before the results arrive', async () => {
    const page = await open('admin');
    await page.goto(urlOf('/console/clients'));
    await settledText(page);
    const entered = Promise.withResolvers<void>();
    await page.route('**/v1/topics?*', (route) => entered.promise.then(() => route.continue()).catch(() => {}));

    await page.keyboard.press('Control+k');
    await page.getByRole('dialog').getByRole('combobox').fill('orders');
    await page.keyboard.press('Enter');

    expect(await page.getByRole('dialog').innerText()).toBe('Loading the topics and groups...');
    entered.resolve();
    await page.waitForURL('**/topics/orders');
  });

  test("the reset dialog shows that it is loading, and then the broker's error without the hint for users of the API", async () => {
    const page = await open('admin');
    await page.goto(urlOf('/console/groups/billing'));
    const seen = Promise.withResolvers<void>();
    const postData = { to: 'earliest', topics: ['gone'] };
    await page.route('**/offsets/reset*', (route) => seen.promise.then(() => route.continue({ postData })));

    await page.getByRole('button', { name: 'Reset offsets', exact: true }).click(eventually);

    await page.getByText('Loading the new offsets').waitFor();
    seen.resolve();
    expect(await page.getByRole('alert').innerText()).toMatch(/^Topic gone does not exist\.\s+UNKNOWN_TOPIC_OR_PARTITION\s*Try again$/);
  });
});
