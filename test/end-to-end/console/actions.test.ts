import { globSync, readFileSync } from 'node:fs';
import type { BrowserContext, Locator, Request } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import type { BrokerFaults } from '#http/cluster-controls.ts';
import { routes } from '#http/route-table.ts';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { type Action, actions, createTopic, heavyTopic, register, type Scene, visit } from './actions.ts';
import { ConsoleBrowser, hasChromium } from './console-browser.ts';

const changingRoutes = routes.filter(({ method, changesNothing }) => method !== 'GET' && !changesNothing);
const timeout = 30_000;

/** The id of a request's route, if the request changes something. */
function changeOf(request: Request): string | undefined {
  const { pathname, searchParams } = new URL(request.url());
  if (searchParams.get('dryRun') === 'true') return undefined;
  const matches = (path: string) => new RegExp(`^${path.replaceAll(/\{\w+\}/g, '[^/]+')}$`).test(pathname);
  return changingRoutes.find(({ method, path }) => method === request.method() && matches(path))?.id;
}

test('the table of actions has each changing route that the console calls', () => {
  const files = globSync('src/products/console/**/*.{ts,tsx}').map((path) => ({ path, text: readFileSync(path, 'utf8') }));
  const called = files.flatMap(({ text }) => [...text.matchAll(/\b(?:api|statusApi)\s*\.(\w+)\(/g)].map(([, id]) => id));
  const listed = actions.flatMap((action) => action.routes);

  expect(changingRoutes.map(({ id }) => id).filter((id) => called.includes(id) && !listed.includes(id))).toEqual([]);
  // These requests bypass the generated client. If you add one, add its action to the table.
  const direct = files.flatMap(({ path, text }) =>
    [...text.matchAll(/'(POST|PUT|PATCH|DELETE)'/g)].map(([, method]) => `${path.split('/').at(-1)} ${method}`),
  );
  expect(direct.sort()).toEqual([
    'post-records.ts POST',
    ...['DELETE', 'DELETE', 'POST', 'POST', 'POST', 'PUT'].map((method) => `registry.ts ${method}`),
  ]);
});

describe.skipIf(!hasChromium)('the actions of the console', { timeout: 120_000 }, () => {
  let brokers: BrokersInProcess;
  let api: KafkaHttp;
  let browser: ConsoleBrowser;
  /** Shared by all tests, so that the browser caches the console's files. */
  let context: BrowserContext;
  let runs = 0;

  beforeAll(async () => {
    // The faults are only recorded, so that all brokers keep serving the other tests.
    const faults = new Map([1, 2, 3, 4].map((id): [number, BrokerFaults] => [id, { state: 'running', delayMs: 0, isIsolated: false }]));
    const controls = {
      list: async () => faults,
      change: async (id: number, changes: Partial<BrokerFaults>) => void faults.set(id, { ...faults.get(id)!, ...changes }),
    };
    const properties = {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
      'log.retention.hours': '720',
      'offsets.topic.num.partitions': '1',
      'transaction.state.log.num.partitions': '1',
    };
    [brokers, browser] = await Promise.all([BrokersInProcess.start(faults.size, properties, undefined, controls), ConsoleBrowser.launch()]);
    context = (await browser.open('about:blank')).context();
    context.on('weberror', (error) => browser.errors.push(String(error.error())));
    api = createClient(brokers.url(0, ''), { retryTimeoutMs: timeout });
    await api.createTopic({ name: heavyTopic, partitions: 1, replicationFactor: 1, config: { 'retention.ms': -1 } });
    for (let count = 0; count < 6; count++) await api.writeRecords({ topic: heavyTopic, records: { value: 'x'.repeat(800_000) } });
  }, 120_000);
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await brokers?.[Symbol.asyncDispose]();
  });

  async function createScene(): Promise<Scene> {
    const page = await context.newPage();
    page.setDefaultTimeout(timeout);
    const name = `run-${runs++}`;
    onTestFinished(async () => {
      await page.close();
      await api.deleteTopic({ topic: name }).catch(() => {});
      expect(browser.errors.splice(0)).toEqual([]);
    });
    return { brokers, api, page, dialog: page.getByRole('dialog'), name };
  }

  describe.each(actions)('$action', (action: Action) => {
    async function open(): Promise<Scene & { confirm: Locator }> {
      const scene = await createScene();
      onTestFinished(async () => void (await action.cleanUp?.(scene)));
      const confirm = await action.open(scene);
      await confirm.click({ trial: true });
      return { ...scene, confirm };
    }

    async function expectSuccess(scene: Scene, done: unknown): Promise<void> {
      if (action.message !== undefined) await scene.page.locator('.toast').filter({ hasText: action.message }).waitFor();
      await scene.dialog.waitFor({ state: 'detached' });
      await expect.poll(() => action.read(scene), { timeout }).toEqual(done);
    }

    test('acts once after a double click', async () => {
      const { confirm, ...scene } = await open();
      const sent: string[] = [];
      scene.page.on('request', (request) => sent.push(changeOf(request) ?? ''));

      // Send the clicks in one task, so that the page cannot render in between. The third one is like a second Enter.
      await confirm.evaluate((element) => {
        const { MouseEvent } = element.ownerDocument.defaultView;
        for (const detail of element.form ? [1, 2, 0] : [1, 2])
          element.dispatchEvent(new MouseEvent('click', { bubbles: true, cancelable: true, detail }));
      });

      await expectSuccess(scene, action.done);
      expect(sent.filter((id) => id !== '' && id !== action.tidiesWith)).toEqual(action.routes);
    });

    test.each([...action.routes.keys()])('acts once, and says so, after a retry of request %i, whose response was lost', async (lost) => {
      const { confirm, ...scene } = await open();
      const { page, dialog } = scene;
      const hasDialog = await dialog.isVisible();
      let sent = 0;
      let state = 'before' as 'before' | 'outage' | 'after';
      await page.route(/\/(v1|subjects|config)\b/, async (route) => {
        // During the outage, the dialog cannot find out what has happened either.
        if (state === 'outage') return route.fulfill({ status: 500, json: {} });
        if (state === 'after' || changeOf(route.request()) === undefined || sent++ !== lost) return route.continue();
        await (await route.fetch()).body();
        state = hasDialog ? 'outage' : 'after';
        await route.abort('connectionreset');
      });

      await confirm.click();
      await expect.poll(() => state, { timeout }).not.toBe('before');
      if (hasDialog) {
        await dialog.getByRole('alert').first().waitFor();
        if (action.recover !== undefined) await dialog.getByRole('button', { name: 'Try again' }).waitFor();
        state = 'after';
        if (action.recover !== undefined)
          return action.recover(scene).then(async () => expect(await action.read(scene)).toEqual(action.done));
        await confirm.click();
      }

      await expectSuccess(scene, action.done);
    });

    test('does only what it has shown, if a colleague changes the target', async () => {
      const { confirm, ...scene } = await open();
      const { page } = scene;
      const before = await action.read(scene);
      await action.meddle(scene);
      const { afterwards } = action;
      // Wait until the page's broker knows the change.
      if (afterwards instanceof RegExp && action.routes[0]!.endsWith('Config'))
        await expect.poll(() => action.read(scene), { timeout }).not.toEqual(before);
      const meddled = await action.read(scene);

      await confirm.click();

      if (!(afterwards instanceof RegExp)) return expectSuccess(scene, afterwards.done);
      await page.locator('dialog [role=alert], .toast').filter({ hasText: afterwards }).waitFor();
      expect(await page.locator('.toast').filter({ hasNotText: afterwards }).count()).toBe(0);
      expect(await action.read(scene)).toEqual(meddled);
    });
  });

  test('a short retention for all brokers names the topics that inherit it, and a reset shows the real default', async () => {
    const scene = await createScene();
    const { page, dialog, name } = scene;
    await createTopic(scene);
    await api.updateClusterConfig({ config: { 'log.retention.ms': '40d' } });
    onTestFinished(() => api.updateClusterConfig({ config: { 'log.retention.ms': null } }));
    await visit(scene, '/cluster/settings?search=log.retention.ms', 'Change log.retention.ms');

    await dialog.getByLabel('Value').fill('30');

    await dialog.getByText(`up to 2 records of topic ${name}, if older than 30 ms`).waitFor();
    expect(await dialog.getByText(heavyTopic).count()).toBe(0);
    expect(await page.locator('.settings').getByText('Default: 30 days').count()).toBe(1);
  });

  test('a retention that has deleted nothing when it was shown is refused once it would, and then shows the loss', async () => {
    const scene = await createScene();
    const { dialog, name } = scene;
    await createTopic(scene, 0);
    await visit(scene, `/topics/${name}/settings`, 'Change retention.ms');
    await dialog.getByLabel('Value').fill('1h');
    const save = dialog.getByRole('button', { name: 'Save' });
    await save.click({ trial: true });
    await api.writeRecords({ topic: name, records: { value: 1, timestamp: Date.now() - 7_200_000 } });

    await save.click();
    await dialog.getByText(`up to 1 record of topic ${name}`).waitFor();
    await save.click();

    await scene.page.getByText('Changed retention.ms.').waitFor();
  });

  test('Empty says at once that a compacted topic cannot be emptied', async () => {
    const scene = await createScene();
    await api.createTopic({ name: scene.name, config: { 'cleanup.policy': 'compact' } });
    await api.writeRecords({ topic: scene.name, records: { key: 'a', value: 1 } });

    await visit(scene, `/topics/${scene.name}`, 'Empty');

    await scene.dialog.getByText('cannot be emptied, because its cleanup.policy is "compact"').waitFor();
    expect(await scene.dialog.getByRole('textbox').count()).toBe(0);
  });

  test('an edited record keeps its bytes through other formats, and its new topic is created only after a question', async () => {
    const scene = await createScene();
    const { dialog, name } = scene;
    const value = { base64: '/wD+DQo=' };
    await api.writeRecords({ topic: name, partition: 0, records: { value } });
    await visit(scene, `/topics/${name}/records/0/0`, 'Edit and resend');
    const send = dialog.getByRole('button', { name: 'Send', exact: true });

    for (const format of ['text', 'hex']) await dialog.getByLabel('Format of value').selectOption(format);
    await dialog.getByLabel('Topic').fill('typo');
    await send.click();
    const create = dialog.getByLabel('Create typo');
    await create.waitFor();
    expect((await api.listTopics({ search: 'typo' })).total).toBe(0);
    await create.check();
    await send.click();

    await dialog.waitFor({ state: 'detached' });
    expect((await api.readRecordsPage({ topic: 'typo' })).records).toMatchObject([{ value }]);
  });

  test('the schema editor names a subject that exists, asks before Escape discards it, and returns the focus', async () => {
    const scene = await createScene();
    const { page, dialog, name } = scene;
    await register(scene, 'a');
    await visit(scene, '/schemas', 'New subject');

    await dialog.getByLabel('Subject').fill(`${name}-value`);
    await dialog.getByText(`The subject ${name}-value already exists`).waitFor();
    expect(await dialog.getByRole('button', { name: 'Register' }).isDisabled()).toBe(true);
    const questions: string[] = [];
    page.on('dialog', (question) => void (questions.push(question.message()) && question.dismiss()));
    for (const _ of [1, 2]) await page.keyboard.press('Escape');
    expect(await dialog.getByLabel('Subject').inputValue()).toBe(`${name}-value`);
    await dialog.getByRole('button', { name: 'Cancel' }).click();

    await dialog.waitFor({ state: 'detached' });
    expect(questions).toEqual(['Discard your input?', 'Discard your input?']);
    expect(await page.locator(':focus').innerText()).toBe('New subject');
  });

  test('Enter right after the name creates a topic, and Back does not open the dialog again', async () => {
    const scene = await createScene();
    const { page, dialog, name } = scene;
    await visit(scene, '/topics?create=true');

    await dialog.getByLabel('Name', { exact: true }).fill(name);
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name }).waitFor();
    await page.goBack();

    await page.getByRole('link', { name }).waitFor();
    expect([page.url(), await dialog.count()]).toEqual([brokers.url(0, '/console/topics'), 0]);
  });

  test('the deletion of the group that remembers resent dead letters warns of duplicates', async () => {
    const scene = await createScene();
    await createTopic(scene);
    await api.commitGroupOffsets({ group: `resend-of-${scene.name}`, offsets: [{ topic: scene.name, partition: 0, offset: 1 }] });

    await visit(scene, `/groups/resend-of-${scene.name}`, 'Delete group');

    expect(await scene.dialog.innerText()).toContain('the next resend delivers those again');
  });
});
