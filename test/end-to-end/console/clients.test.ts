import { Kafka, logLevel } from 'kafkajs';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { run } from '../../support/processes.ts';
import { ConsoleBrowser, findAccessibilityProblems, hasChromium } from './console-browser.ts';

let cluster: BrokerProcesses;
let browser: ConsoleBrowser;

beforeAll(async () => {
  cluster = await BrokerProcesses.start(3);
  browser = await ConsoleBrowser.launch();
});

afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await cluster?.stop();
});

function createClient(clientId: string, options: { ssl?: boolean } = {}): Kafka {
  return new Kafka({ clientId, brokers: [`localhost:${cluster.port(1)}`], logLevel: logLevel.NOTHING, retry: { retries: 0 }, ...options });
}

/** The problem with this title. */
function problem(page: Page, title: string) {
  return page.getByRole('region', { name: 'Problems' }).getByRole('listitem').filter({ hasText: title });
}

test.skipIf(!hasChromium)(
  'the page explains why a producer fails, and shows its client id as text',
  async () => {
    const clientId = '<img src=x onerror=alert(1)>';
    const admin = createClient('setup').admin();
    await admin.connect();
    const configEntries = [{ name: 'max.message.bytes', value: '100' }];
    await admin.createTopics({ waitForLeaders: true, topics: [{ topic: 'small', numPartitions: 1, configEntries }] });
    await admin.disconnect();
    const producer = createClient(clientId).producer();
    await producer.connect();
    const page = await browser.open(cluster.url(2, '/console/clients'));

    await expect(producer.send({ topic: 'small', messages: [{ value: 'x'.repeat(1000) }] })).rejects.toThrow(/too large|larger/);

    const shown = problem(page, 'The message is too large');
    await shown.getByText(/^The broker's reason: .*max.message.bytes/).waitFor();
    expect(await shown.textContent()).toContain(clientId);
    const row = page.getByRole('row').filter({ hasText: clientId });
    await row.getByText('Produce').first().click();
    await row.getByText(/^Produce v\d+: 1$/).waitFor();
    expect(await findAccessibilityProblems(page)).toEqual([]);
    expect(browser.errors).toEqual([]);
    await producer.disconnect();
    await row.waitFor({ state: 'detached' });
    await shown.waitFor();
  },
  60_000,
);

test.skipIf(!hasChromium)('the page explains why a connection was refused', async () => {
  await expect(createClient('secure', { ssl: true }).admin().connect()).rejects.toThrow();

  const page = await browser.open(cluster.url(3, '/console/clients'));

  await problem(page, 'The client uses TLS on a plaintext port. Set security.protocol=PLAINTEXT').waitFor();
});

test.skipIf(!hasChromium || thirdParty.kcat === undefined)('a search shows only the problems of one client', async () => {
  const args = ['-b', `localhost:${cluster.port(1)}`, '-C', '-e', '-X', 'allow.auto.create.topics=false'];
  await run('kcat', [...args, '-X', 'client.id=reader', '-t', 'missing'], { timeoutMs: 20_000 });
  await run('kcat', [...args, '-X', 'client.id=other', '-t', 'absent'], { timeoutMs: 20_000 });
  const page = await browser.open(cluster.url(1, '/console/clients'));
  await problem(page, 'Topic absent').waitFor();

  await page.getByRole('searchbox').fill('READER');

  await problem(page, 'Topic absent').waitFor({ state: 'detached' });
  expect(await problem(page, 'Topic missing').textContent()).toContain('reader librdkafka');
  expect(page.url()).toContain('?search=READER');
});

test.skipIf(!hasChromium)('the connected clients stay visible without scrolling, even if there are many problems', async () => {
  const admins = ['shop', 'billing', 'search', 'mail'].map((clientId) => createClient(clientId).admin());
  for (const admin of admins) {
    await admin.connect();
    for (let topic = 0; topic < 8; topic++) await expect(admin.fetchTopicMetadata({ topics: [`lost-${topic}`] })).rejects.toThrow();
  }

  const page = await browser.open(cluster.url(1, '/console/clients'));

  const { y, height } = (await page.getByRole('row').nth(2).boundingBox())!;
  expect(y + height).toBeLessThan(page.viewportSize()!.height);
  await Promise.all(admins.map((admin) => admin.disconnect()));
});
