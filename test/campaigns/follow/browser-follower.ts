import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import { type Browser, chromium } from 'playwright-core';
import type { History } from '../../support/history/index.ts';
import { documentedCode, Follower } from './followers.ts';

const chromiumPath = process.env['CHROMIUM'] ?? '/usr/bin/chromium';
/** The browser must not connect to anything but the brokers and the page. */
const chromiumArguments = ['--no-sandbox', '--disable-quic', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost'];

export const hasChromium = existsSync(chromiumPath);

/**
 * Follows the topic with an EventSource in Chromium. The page has a different origin from the brokers, and uses the function in the
 * documentation.
 */
export async function followWithBrowser(brokers: readonly string[], pagePort: number, history: History): Promise<Follower> {
  const follower = new Follower('EventSource in Chromium', history);
  const report = (error: unknown) => void follower.problems.push(`${follower.name}: ${error}`);
  const html = `<!doctype html><title>Follow</title><script>
    ${documentedCode('js')}
    const received = [];
    follow(${JSON.stringify(brokers)}, 'orders', ({ partition, offset, value: { n } }) => received.push([partition, offset, n].join()), 'earliest');
  </script>`;
  const server = createServer((_request, response) => response.setHeader('content-type', 'text/html').end(html)).listen(
    pagePort,
    'localhost',
  );
  await once(server, 'listening');
  let browser: Browser | undefined;
  try {
    browser = await chromium.launch({ executablePath: chromiumPath, args: chromiumArguments, handleSIGTERM: false });
    const page = await browser.newPage();
    page.on('pageerror', report);
    await page.goto(`http://localhost:${pagePort}/`);
    const collect = async () => {
      // One string, because Playwright serializes arrays slowly.
      const lines = (await page.evaluate("received.splice(0).join(';')")) as string;
      for (const line of lines === '' ? [] : lines.split(';')) {
        const [partition, offset, n] = line.split(',').map(Number) as [number, number, number];
        follower.receive({ partition, offset, value: { n } });
      }
    };
    let collecting = Promise.resolve();
    const timer = setInterval(() => {
      collecting = collecting.then(collect).catch(report);
    }, 250);
    follower.stop = async () => {
      clearInterval(timer);
      await collecting;
      await browser!.close();
      server.close();
    };
    return follower;
  } catch (error) {
    await browser?.close();
    server.close();
    throw error;
  }
}
