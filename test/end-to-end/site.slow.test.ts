/** Builds the site as the workflow does, and uses it in Chromium. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { mainFile, Program } from '#cli/testing.ts';
import { findFiles } from '../../packaging/paths.ts';
import { parseConsoleBlock, runConsoleBlock } from '../support/console-block.ts';
import { freePorts } from '../support/ports.ts';
import { runSuccessfully } from '../support/processes.ts';
import { temporaryDirectory } from './cluster.ts';
import { ConsoleBrowser, findAccessibilityProblems, hasChromium } from './console/console-browser.ts';

const root = join(import.meta.dirname, '..', '..');
const built = join(root, 'docs', '.vitepress', 'dist');
const base = '/fork/';
const phone = { viewport: { width: 375, height: 667 } };

/** A script for the browser. Lists the texts that end to the right of the page's column. Code blocks have a margin of 24 px on a phone. */
const findHiddenText = `(() => {
  const column = document.querySelector('.vp-doc');
  const right = Math.min(innerWidth, column.getBoundingClientRect().right + 24);
  const texts = document.createTreeWalker(column, NodeFilter.SHOW_TEXT);
  const range = document.createRange();
  const hidden = [];
  while (texts.nextNode()) {
    range.selectNode(texts.currentNode);
    if (texts.currentNode.data.trim() !== '' && range.getBoundingClientRect().right > right) hidden.push(texts.currentNode.data);
  }
  return hidden;
})()`;

describe.runIf(hasChromium)('the site', () => {
  let server: Program;
  let browser: ConsoleBrowser;
  let home: string;

  beforeAll(async () => {
    const env = { ...process.env, NODE_ENV: 'production', GITHUB_REPOSITORY: 'owner/fork', SITE_PATH: base.slice(0, -1) };
    await runSuccessfully('npm', ['run', 'docs:site'], { cwd: root, env, timeoutMs: 240_000 });
    const [port] = await freePorts(1);
    const preview = ['node_modules/vitepress/bin/vitepress.js', 'preview', 'docs', '--base', base, '--port', String(port)];
    server = new Program(process.execPath, preview, { cwd: root });
    await server.until(`:${port}`, { timeoutMs: 60_000 });
    home = `http://localhost:${port}${base}`;
    browser = await ConsoleBrowser.launch();
  }, 300_000);
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    server?.signal('SIGKILL');
    await server?.ended;
    expect(browser?.errors).toEqual([]);
  });

  async function open(path: string, options = {}): Promise<Page> {
    const page = await browser.open(home + path, options);
    onTestFinished(() => page.context().close());
    page.setDefaultTimeout(60_000);
    await page.waitForFunction("document.querySelector('#app').__vue_app__ !== undefined");
    return page;
  }

  test('every link and picture has a target on the site or outside it, and so has every anchor', () => {
    const files = new Set(findFiles('**/*.*', built));
    const pages = new Map(
      [...files].filter((path) => path.endsWith('.html')).map((path) => [path, readFileSync(join(built, path), 'utf8')]),
    );
    const links = [...pages].flatMap(([from, html]) =>
      Array.from(html.matchAll(/<(?:a|img) [^>]*?\b(?:href|src)="([^"]+)"/g), ([, to]) => ({ from, to: new URL(to!, home + from) })),
    );

    const broken = links.filter(({ to }) => {
      if (to.origin !== new URL(home).origin) return false;
      const path = to.pathname.slice(base.length) || 'index.html';
      const hasAnchor = to.hash === '' || pages.get(path)?.includes(` id="${decodeURIComponent(to.hash.slice(1))}"`);
      return !to.pathname.startsWith(base) || !files.has(path) || !hasAnchor;
    });

    expect(broken.map(({ from, to }) => `${from}: ${to}`)).toEqual([]);
    expect(links.map(({ to }) => to.href)).toContain('https://github.com/owner/fork/blob/main/CONTRIBUTING.md');
  });

  test.each([
    { words: 'restore deleted topic', title: 'Restore' },
    { words: 'reset offsets', title: 'Command line' },
    { words: 'spring boot', title: 'Test in Java' },
  ])('a search for "$words" leads to the guide $title', async ({ words, title }) => {
    const page = await open('');

    await page.getByRole('button', { name: 'Search' }).click();
    await page.getByRole('searchbox').fill(words);
    await page.locator(`a.result[aria-label^="${title}"]`).first().click();

    await page.getByRole('heading', { level: 1, name: title }).waitFor();
  });

  test.each([
    { words: 'fewer logs in Compose', answer: 'how-do-i-reduce-the-logs' },
    { words: 'How to remove all messages from a Kafka topic?', answer: 'how-do-i-purge-a-topic' },
    { words: 'No space left on device', answer: 'the-disk-is-full' },
    {
      words: `Topic orders not present in metadata ${'at org.example.Worker.run(Worker.java:7) '.repeat(3)}`,
      answer: 'why-do-i-get-unknown-topic',
    },
    { words: 'REST Connection', answer: 'how-do-i-produce-a-message' },
    { words: 'update replicationFactor of a topic', answer: 'how-do-i-change-the-replication-factor' },
    { words: 'Too many OFFSET_OUT_OF_RANGE errors', answer: 'why-do-i-get-offset_out_of_range' },
    { words: 'embedded kafka specify port', answer: 'how-do-i-give-the-embedded-broker' },
    { words: 'override broker config in integration test', answer: 'how-do-i-set-broker-settings' },
    { words: 'run jest tests concurrently', answer: 'can-i-run-tests-in-parallel' },
    { words: 'consumer not ready after run()', answer: 'why-is-my-test-flaky' },
    { words: 'Jest does not exit', answer: 'why-does-jest-not-exit' },
    { words: 'Error in plugin: consume: EOF', answer: 'why-does-telegraf-report' },
    { words: 'MSK IAM authentication', answer: 'can-i-log-in-with-aws-iam' },
  ])('a search for "$words" has its answer among the first three results', async ({ words, answer }) => {
    const page = await open('');

    await page.getByRole('button', { name: 'Search' }).click();
    await page.getByRole('searchbox').fill(words);

    const firstLinks = () => page.locator('a.result').evaluateAll((all) => all.slice(0, 3).map((each) => each.getAttribute('href')));
    await expect.poll(async () => (await firstLinks()).join()).toContain(`questions.html#${answer}`);
  });

  test('a search for a setting leads to its entry in the reference', async () => {
    const page = await open('');

    await page.getByRole('button', { name: 'Search' }).click();
    await page.getByRole('searchbox').fill('num.partitions');
    await page.locator('a.result[href$="#numpartitions"]').click();

    const entry = page.locator('h3[id="numpartitions"]');
    await expect.poll(async () => (await entry.boundingBox())!.y).toBeLessThan(page.viewportSize()!.height);
  });

  test.each([
    { device: 'laptop', options: { viewport: { width: 1366, height: 768 } } },
    { device: 'phone', options: phone },
  ])('no text of a reference is out of view on a $device', { timeout: 180_000 }, async ({ options }) => {
    const page = await open('', options);
    const paths = findFiles('reference/*.html', built);
    const hidden: string[] = [];

    for (const path of paths) {
      await page.goto(home + path);
      hidden.push(...((await page.evaluate(findHiddenText)) as string[]).slice(0, 3).map((text) => `${path}: ${text}`));
    }

    expect(paths).toEqual(expect.arrayContaining(['reference/configuration.html', 'reference/library.html']));
    expect(hidden).toEqual([]);
  });

  test.each(['questions.html', 'reference/metrics.html'])('the outline of %s shows whole titles', async (path) => {
    const page = await open(path, { viewport: { width: 1366, height: 768 } });
    const links = page.locator('.VPDocAsideOutline .outline-link');
    await links.first().waitFor();

    const cutOff = await links.evaluateAll((all) => all.filter((link) => link.scrollWidth > link.clientWidth).map((link) => link.title));

    expect(cutOff).toEqual([]);
  });

  test('the home page shows a command, a story and the console', async () => {
    const page = await open('');

    expect(await page.locator('.language-sh').first().textContent()).toMatch(/npm start|kafka-lite-cluster up/);
    expect(await page.getByText('The test passes without faults').isVisible()).toBe(true);
    expect(await page.getByRole('img', { name: 'The console lists' }).isVisible()).toBe(true);
  });

  test('a reader follows the first guide from the home page to a record in the console', { timeout: 180_000 }, async () => {
    const [folder, port] = [temporaryDirectory(), (await freePorts(3))[0]!];
    writeFileSync(join(folder, 'kafka-lite-cluster'), `#!/bin/sh\nexec "${process.execPath}" "${mainFile}" "$@"\n`, { mode: 0o755 });
    const here = (text: string) => text.replaceAll('npx kafka', './kafka').replaceAll('localhost:8080', `localhost:${port}`);
    const page = await open('');
    const codeAfter = async (heading: string) => here((await page.locator(`${heading} ~ div pre code`).first().textContent())!);

    await page.getByRole('link', { name: 'Get started' }).click();
    const [start] = parseConsoleBlock(await codeAfter('#start-a-cluster'));
    const up = new Program('bash', ['-c', `exec ${start!.command} --port=${port}`], { cwd: folder });
    onTestFinished(async () => {
      up.signal('SIGTERM');
      await up.ended;
      rmSync(folder, { recursive: true });
    });
    await up.until('3 brokers are ready.', { timeoutMs: 90_000 });
    await runConsoleBlock(await codeAfter('#write-and-read-a-record'), (command) =>
      runSuccessfully('bash', ['-c', `${command} 2>&1`], { cwd: folder }),
    );
    await page.goto(here((await page.getByRole('link', { name: 'http://localhost:8080/' }).getAttribute('href'))!));

    await page.getByRole('link', { name: 'Topics', exact: true }).first().click();
    await page.getByRole('link', { name: 'shop', exact: true }).click();
    await page.getByText('placed').first().waitFor();
  });

  test('the copy button of an example copies the commands, without prompts and output', async () => {
    const page = await open('getting-started.html', { permissions: ['clipboard-read', 'clipboard-write'] });
    const example = page.locator('#write-and-read-a-record ~ div').first();
    const commands = parseConsoleBlock((await example.locator('code').textContent())!).map(({ command }) => command);

    await example.hover();
    await example.locator('button').click();

    const copied = async () => ((await page.evaluate('navigator.clipboard.readText()')) as string).trim().split(/\n\s*/);
    await expect.poll(copied).toEqual(commands);
  });

  test.each(['', 'getting-started.html', 'architecture.html', 'reference/command-line.html'])(
    'the page /%s fits on a phone, and has the trademark notice',
    async (path) => {
      const page = await open(path, phone);

      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(phone.viewport.width);
      expect(await page.getByText('not endorsed by, The Apache Software Foundation').isVisible()).toBe(true);
    },
  );

  test.each(['light', 'dark'])('the %s theme shows its own pictures, and readable text', async (colorScheme) => {
    const page = await open('architecture.html', { colorScheme });

    const pictures = await page.locator('main img:visible').evaluateAll((all) => all.map((each) => each.getAttribute('class')));

    expect(new Set(pictures)).toEqual(new Set([`in-${colorScheme}`]));
    expect((await findAccessibilityProblems(page)).filter((problem) => problem.startsWith('color-contrast'))).toEqual([]);
  });
});
