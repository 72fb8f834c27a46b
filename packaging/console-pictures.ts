/**
 * Takes the screenshots of the web console for the README, light and dark, from a running cluster. Needs Chromium. The times and
 * ids in them differ each time, so run it only after the console has changed: `npm run docs:console`.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from '#http/client/index.ts';
import { ConsoleBrowser } from '../test/end-to-end/console/console-browser.ts';
import { BrokerProcesses } from '../test/support/broker-processes.ts';
import { root } from './bundle.ts';

const items = ['tea', 'coffee', 'cocoa', 'honey'];
const countries = ['NZ', 'DE', 'KE', 'PE'];

const cluster = await BrokerProcesses.start(3);
try {
  const api = createClient(cluster.url(1));
  for (const [name, partitions] of Object.entries({ customers: 3, orders: 6, payments: 3, 'inventory-changes': 12 }))
    await api.createTopic({ name, partitions });
  const orders = Array.from({ length: 400 }, (_, index) => ({
    key: `customer-${(index * 37) % 90}`,
    value: { order: 1000 + index, item: items[index % 4], amount: (index % 5) + 1, country: countries[(index * 7) % 4] },
  }));
  for (const record of orders) await api.writeRecords({ topic: 'orders', records: record });
  await using browser = await ConsoleBrowser.launch();
  for (const theme of ['light', 'dark'] as const) {
    const page = await browser.open(cluster.url(1, '/console/topics/orders/records'), {
      colorScheme: theme,
      viewport: { width: 1024, height: 512 },
    });
    await page.getByText('"order"').first().waitFor();
    await page.waitForTimeout(1_000);
    // WebP needs a third of the space of PNG. Playwright cannot write it, but Chromium can.
    const devTools = await page.context().newCDPSession(page);
    const { data } = await devTools.send('Page.captureScreenshot', { format: 'webp', quality: 55 });
    writeFileSync(join(root, 'docs', 'pictures', `console-${theme}.webp`), Buffer.from(data, 'base64'));
  }
} finally {
  await cluster.stop();
}
