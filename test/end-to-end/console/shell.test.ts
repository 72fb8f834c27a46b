import { afterAll, beforeAll, expect, test } from 'vitest';
import { BrokerProcesses } from '../../support/broker-processes.ts';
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

test.skipIf(!hasChromium)('a browser that opens the address of a broker gets the console', async () => {
  const page = await browser.open(cluster.url(1, '/'));

  await page.getByRole('heading', { name: 'Topics' }).waitFor();

  expect(new URL(page.url()).pathname).toBe('/console/topics');
  expect(await findAccessibilityProblems(page)).toEqual([]);
  expect(browser.errors).toEqual([]);
});
