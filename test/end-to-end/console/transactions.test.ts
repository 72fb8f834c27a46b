import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { openTransaction, writeUnverified } from '../../support/transactions.ts';
import { ConsoleBrowser, findAccessibilityProblems, hasChromium } from './console-browser.ts';

describe.skipIf(!hasChromium)('the transactions in the console', { timeout: 90_000 }, () => {
  let brokers: BrokersInProcess;
  let api: KafkaHttp;
  let browser: ConsoleBrowser;

  beforeAll(async () => {
    [brokers, browser] = await Promise.all([BrokersInProcess.start(1), ConsoleBrowser.launch()]);
    api = createClient(brokers.url(0, ''));
    for (const name of ['ledger', 'orders']) await api.createTopic({ name, partitions: 1 });
    await api.commitGroupOffsets({ group: 'auditor', offsets: [{ topic: 'ledger', partition: 0, offset: 0 }] });
  });
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await brokers?.[Symbol.asyncDispose]();
  });

  test('a user aborts a hanging transaction from the transaction list, and an ongoing transaction from its detail page', async () => {
    await openTransaction(brokers, 'billing/1', 'ledger');
    await writeUnverified(brokers, 'orders', { producerId: 4242n, producerEpoch: 0 });
    const page = await browser.open(brokers.url(0, '/console/transactions'));
    const confirm = () => page.getByRole('dialog').getByRole('button', { name: 'Abort transaction' }).click();

    await page.getByText('1 hanging transaction.').waitFor();
    expect(await findAccessibilityProblems(page)).toEqual([]);
    await page.getByRole('button', { name: 'Abort the transaction at offset 0 of orders-0' }).click();
    await confirm();
    await page.getByText('1 hanging transaction.').waitFor({ state: 'detached' });

    await page.getByRole('link', { name: 'billing/1' }).click();
    await page.getByRole('link', { name: 'auditor' }).waitFor();
    expect(await findAccessibilityProblems(page)).toEqual([]);
    await page.getByRole('button', { name: 'Abort', exact: true }).click();
    await page.getByText('The producer is fenced').waitFor();
    await confirm();
    await page.getByText('This producer has no open transaction.').waitFor();

    expect((await api.listTransactions({ open: true })).total).toBe(0);
    expect(browser.errors).toEqual([]);
  });
});
