import { existsSync } from 'node:fs';
import axe from 'axe-core';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';

const chromiumPath = process.env['CHROMIUM'] ?? '/usr/bin/chromium';
/** The browser must not connect to anything but the brokers. */
const chromiumArguments = ['--disable-quic', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost'];

export const hasChromium = existsSync(chromiumPath);

/** Chromium with pages of the web console. Collects everything that goes wrong in them. */
export class ConsoleBrowser implements AsyncDisposable {
  readonly #browser: Browser;
  /** Errors of scripts, and violations of the Content-Security-Policy. */
  readonly errors: string[] = [];

  private constructor(browser: Browser) {
    this.#browser = browser;
  }

  /** @param display an X display such as `:5`, on which the browser shows its windows. Default: headless */
  static async launch(extraArguments: readonly string[] = [], display?: string): Promise<ConsoleBrowser> {
    const headed = display !== undefined && {
      headless: false,
      env: { ...process.env, DISPLAY: display, DBUS_SESSION_BUS_ADDRESS: 'disabled:' },
    };
    // On a busy machine, Chromium sometimes ends the animated scroll of a key before it has moved.
    const args = [...chromiumArguments, '--disable-smooth-scrolling', ...extraArguments];
    return new ConsoleBrowser(await chromium.launch({ executablePath: chromiumPath, args, handleSIGTERM: false, ...headed }));
  }

  /**
   * Opens a page in a new browser context, without the storage of other pages. @param url such as `http://localhost:8080/console/topics`
   */
  async open(url: string, options: BrowserContextOptions = {}): Promise<Page> {
    const context = await this.#browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
    const page = await context.newPage();
    page.setDefaultTimeout(10_000);
    page.setDefaultNavigationTimeout(60_000);
    page.on('pageerror', (error) => this.errors.push(String(error)));
    page.on('console', (message) => {
      // Chromium also reports each response with an error status. The page shows those.
      if (message.type() === 'error' && !message.text().startsWith('Failed to load resource')) this.errors.push(message.text());
    });
    await page.addInitScript(`
      globalThis.longTasks = [];
      new PerformanceObserver((list) => longTasks.push(...list.getEntries().map(({ duration }) => Math.round(duration)))).observe({
        type: 'longtask',
        buffered: true,
      });
    `);
    await page.goto(url);
    return page;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#browser.close();
  }
}

/** Durations in milliseconds of the tasks that have blocked the page for more than 50 ms, since the last call. */
export function takeLongTasks(page: Page): Promise<number[]> {
  return page.evaluate('longTasks.splice(0)');
}

/** Checks a page with axe-core. @returns the serious problems, each with the elements that have it */
export async function findAccessibilityProblems(page: Page): Promise<string[]> {
  await page.evaluate(axe.source);
  const { violations } = (await page.evaluate('axe.run()')) as axe.AxeResults;
  const problems: string[] = [];
  for (const { id, impact, help, nodes } of violations) {
    if (impact !== 'serious' && impact !== 'critical') continue;
    let targets = nodes.map(({ target }) => target.join(' '));
    // axe reads the two halves of a LongName as two words. A label that equals the whole text is no mismatch.
    if (id === 'label-content-name-mismatch')
      targets = await page.evaluate(`${JSON.stringify(targets)}.filter((target) => {
        const element = document.querySelector(target);
        return element === null || element.ariaLabel !== element.textContent;
      })`);
    if (targets.length > 0) problems.push(`${id}: ${help} (${targets.join(', ')})`);
  }
  return problems;
}

/** Finds panels, such as cards, tables and notices, that have no gap above them. @returns the first words of each pair that touches */
export function findTouchingPanels(page: Page): Promise<string[]> {
  return page.evaluate(`{
    const isPanel = (element) => {
      const { display, borderTopWidth, borderLeftWidth } = getComputedStyle(element);
      return !display.startsWith('inline') && parseFloat(borderTopWidth) > 0 && parseFloat(borderLeftWidth) > 0;
    };
    const panelsIn = (parent) => [...parent.children].flatMap((child) => (isPanel(child) ? [child] : panelsIn(child)));
    const panels = panelsIn(document.querySelector('main')).map((element) => ({
      name: element.textContent.slice(0, 30),
      box: element.getBoundingClientRect(),
    }));
    const touches = (upper, lower) => Math.abs(lower.top - upper.bottom) < 4 && lower.left < upper.right && upper.left < lower.right;
    panels.flatMap((upper) => panels.filter(({ box }) => touches(upper.box, box)).map(({ name }) => upper.name + ' / ' + name));
  }`);
}
