import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { Cluster } from '../cluster.ts';
import { ConsoleBrowser, findAccessibilityProblems, hasChromium } from './console-browser.ts';

/** A busy machine may need this long to move replicas or to elect a controller. */
const timeout = 40_000;

describe.skipIf(!hasChromium)('goals in the console', { timeout: 120_000 }, () => {
  let cluster: Cluster;
  let api: KafkaHttp;
  let browser: ConsoleBrowser;

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([Cluster.start(3), ConsoleBrowser.launch()]);
    api = createClient(`http://${cluster.address(1)}`);
    await api.createTopic({ name: 'orders', partitions: 3, replicationFactor: 2 });
    // The throttle lets the first fetch pass, so a partition needs more than one.
    for (let count = 0; count < 6; count++)
      await api.writeRecords({ topic: 'orders', records: { partition: 0, value: 'x'.repeat(800_000) } });
  }, 120_000);

  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await cluster?.destroy();
  });

  test("an operator starts and cancels a replication factor increase, then retires the console's own broker", async () => {
    await api.createTopic({ name: 'payments', partitions: 1, replicationFactor: 3 });
    const page = await browser.open(`http://${cluster.address(3)}/console/topics/orders/settings`);
    page.setDefaultTimeout(timeout);
    const dialog = page.getByRole('dialog');

    await page.getByRole('button', { name: 'Change the replication factor' }).click();
    await dialog.getByLabel('Replication factor').fill('3');
    await dialog.getByLabel('Throttle').fill('0.001');
    await dialog.getByText(/Plan: 3 moves, 4.6 MiB to copy, about 1 h/).waitFor();
    await page.keyboard.press('Enter');
    await page.getByText('Changing orders to 3 replicas').waitFor();

    await page.getByRole('link', { name: 'Cluster', exact: true }).click();
    await page.getByRole('progressbar', { name: 'Progress of all goals' }).waitFor();
    await page.getByText('Running moves').click();
    await page.getByRole('cell', { name: 'orders-0' }).waitFor();
    expect(await findAccessibilityProblems(page)).toEqual([]);
    await page.getByRole('button', { name: 'Cancel the change of orders' }).click();
    await page.getByRole('region', { name: 'Goals' }).waitFor({ state: 'detached' });

    await page.getByRole('button', { name: 'Retire broker 3' }).click();
    await dialog.getByText('payments: 2 instead of 3').waitFor();
    const retire = dialog.getByRole('button', { name: 'Retire' });
    expect(await retire.isDisabled()).toBe(true);
    expect(await findAccessibilityProblems(page)).toEqual([]);
    await dialog.getByLabel('Keep fewer replicas').check();
    await retire.click();

    const banner = page.getByRole('alert').filter({ hasText: /retired.*continue on/ });
    await banner.getByRole('link', { name: 'broker 1' }).click();
    await page.getByText('Retired, and safe to stop: broker 3.').waitFor();
    await page.getByRole('region', { name: 'Warnings' }).getByText('no spare voter').waitFor();
    await page.getByRole('button', { name: 'Balance cluster' }).click();
    await dialog.getByRole('button', { name: 'Balance' }).click();
    await dialog.waitFor({ state: 'detached' });
    expect(browser.errors).toEqual([]);
  });
});
