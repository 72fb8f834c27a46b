import { expect, onTestFinished, test } from 'vitest';
import { createClient } from '#http/client/index.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { ConsoleBrowser, findAccessibilityProblems, findTouchingPanels, hasChromium } from './console-browser.ts';

const limit = 'log.retention.total.size';

test.skipIf(!hasChromium)(
  'the console warns before a lower size limit, and then shows the shortened topic',
  { timeout: 120_000 },
  async () => {
    const cluster = await BrokerProcesses.start(1);
    onTestFinished(() => cluster.stop());
    await using browser = await ConsoleBrowser.launch();
    const api = createClient(cluster.url(1));
    await api.createTopic({ name: 'busy', partitions: 1, config: { 'segment.bytes': '1MiB' } });
    for (let count = 0; count < 50; count++) await api.writeRecords({ topic: 'busy', records: [{ value: 'x'.repeat(100_000) }] });
    const page = await browser.open(cluster.url(1, '/console/cluster/settings'));

    for (const value of ['80%', '10GiB', '2MiB']) {
      await page.getByRole('searchbox').fill(limit);
      await page.getByRole('button', { name: `Change ${limit}` }).click();
      await page.getByRole('dialog').getByLabel('Value').fill(value);
      if (value === '2MiB') await page.getByText('the oldest records of the largest topics on broker 1').waitFor();
      await page.getByRole('button', { name: 'Save' }).click();
      await page.getByRole('dialog').waitFor({ state: 'hidden' });
      await page.getByRole('listitem').getByText(value, { exact: true }).waitFor();
    }

    await page.goto(cluster.url(1, '/console/topics'));
    await page.getByText('Shortened', { exact: true }).waitFor();
    await page.getByRole('link', { name: 'busy' }).click();
    await page.getByText(/has shortened busy: the oldest record of partition 0 on broker 1 is .* old/).waitFor();
    expect([await findAccessibilityProblems(page), await findTouchingPanels(page), browser.errors]).toEqual([[], [], []]);
  },
);
