/**
 * Stages failures on real brokers. In each, /readyz, `doctor`, the metrics and the console must report the same problems.
 * PICTURES=DIRECTORY saves the console's pages.
 */
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { runInProcess } from '#cli/testing-in-process.ts';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { mountSmallDisk, type SmallDisk } from '../../support/small-disk.ts';
import { ConsoleBrowser, findAccessibilityProblems, hasChromium } from './console-browser.ts';

const faultyDisk = join(import.meta.dirname, '..', '..', 'campaigns', 'handovers', 'faulty-disk.ts');
const eventually = { timeout: 150_000, interval: 500 };

describe.skipIf(!hasChromium)('the four reports on health', { timeout: 300_000 }, () => {
  const directory = mkdtempSync(join(tmpdir(), 'health-'));
  const bucket = join(directory, 'bucket');
  let brokers: BrokerProcesses;
  let smallDisk: SmallDisk | undefined;
  let browser: ConsoleBrowser;
  let page: Page;
  let api: KafkaHttp;

  beforeAll(async () => {
    mkdirSync(bucket);
    for (const id of [1, 2, 3]) mkdirSync(join(directory, `faults-${id}`));
    smallDisk = mountSmallDisk(join(directory, '3'), 2 ** 30);
    brokers = await BrokerProcesses.start(3, {
      directory,
      // faulty-disk.ts patches the sources, not the bundle.
      program: join(import.meta.dirname, '..', '..', '..', 'src', 'main.ts'),
      args: [
        `--bucket=file://${bucket}`,
        '--config=bucket.upload.interval.ms=1000',
        '--config=bucket.stale.after.ms=10000',
        '--config=leader.imbalance.check.interval.seconds=1',
      ],
      launch: (id) => ({ nodeArgs: ['--import', faultyDisk], env: { FAULTS: join(directory, `faults-${id}`) } }),
    });
    api = createClient(brokers.url(1));
    await api.createTopic({ name: 'orders', partitions: 3 });
    await write();
    browser = await ConsoleBrowser.launch();
    page = await browser.open(brokers.url(1, '/console/overview'), { viewport: { width: 1280, height: 1000 } });
    // The page still loads its files from broker 1, which the first test stops.
    await vi.waitFor(async () => expect(await readConsole()).toEqual([]), eventually);
  }, 300_000);

  afterEach(async () => {
    for (const id of brokers.ids) if (!brokers.isRunning(id)) brokers.startBroker(id);
    await brokers.waitUntilInSync();
    await expectAgreement([]);
  }, 300_000);

  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await brokers?.stop({ keep: true });
    smallDisk?.remove();
    rmSync(directory, { recursive: true, force: true });
  });

  const write = () => api.writeRecords({ topic: 'orders', records: [0, 1, 2].map((partition) => ({ partition, value: 'paid' })) });
  const running = () => brokers.ids.filter((id) => brokers.isRunning(id));
  const distinct = (problems: string[]) => [...new Set(problems)].sort();

  async function readReadiness(id: number): Promise<string[]> {
    const { problems } = (await (await fetch(brokers.url(id, '/readyz'))).json()) as { problems?: { level: string; kind: string }[] };
    return distinct(problems?.map(({ level, kind }) => `${level} ${kind}`) ?? ['not ready']);
  }

  async function readMetrics(id: number): Promise<string[]> {
    const text = await (await fetch(brokers.url(id, '/metrics'))).text();
    return distinct(Array.from(text.matchAll(/^kafkalite_problem\{kind="(.+?)",level="(.+?)"/gm), ([, kind, level]) => `${level} ${kind}`));
  }

  /** A finding without a kind would be an opinion of `doctor` alone. */
  async function readDoctor(): Promise<string[]> {
    const { output } = await runInProcess(['doctor', '--json', '-b', `localhost:${brokers.port(1)}`]);
    const { findings } = JSON.parse(output) as { findings: { what: string; level: string; kind?: string }[] };
    const problems = findings.filter(({ level }) => level === 'warn' || level === 'fail');
    return distinct(problems.map(({ what, level, kind }) => `${level} ${kind ?? what}`));
  }

  async function readConsole(): Promise<string[]> {
    const kindsIn = async (selector: string, level: string) => {
      const kinds = await page.locator(`${selector} li`).evaluateAll((items) => items.map((item) => item.getAttribute('data-kind')));
      return kinds.map((kind) => `${level} ${kind}`);
    };
    const problems = [...(await kindsIn('.notice.bad', 'fail')), ...(await kindsIn('.notice.warning', 'warn'))];
    const isHealthy = (await page.locator('.page-header .badge').innerText()) === 'Healthy';
    return distinct(problems.length > 0 || isHealthy ? problems : ['not healthy']);
  }

  /** Waits until all reports, of all running brokers, name exactly these problems at the same time. */
  async function expectAgreement(expected: string[], picture?: string, { timeout } = eventually): Promise<void> {
    const readers = [
      ...running().map((id) => [`/readyz of ${id}`, () => readReadiness(id)] as const),
      ...running().map((id) => [`metrics of ${id}`, () => readMetrics(id)] as const),
      ['doctor', readDoctor] as const,
      ['console', readConsole] as const,
    ];
    const read = async () => Object.fromEntries(await Promise.all(readers.map(async ([name, readOne]) => [name, await readOne()])));
    await expect.poll(read, { ...eventually, timeout }).toEqual(Object.fromEntries(readers.map(([name]) => [name, distinct(expected)])));
    const pictures = process.env['PICTURES'];
    if (picture === undefined || pictures === undefined) return;
    await page.screenshot({ path: join(pictures, `${picture}.png`) });
    writeFileSync(join(pictures, `${picture}.txt`), (await runInProcess(['doctor', '-b', `localhost:${brokers.port(1)}`])).output);
    for (const name of ['cluster', 'topics']) {
      const other = await browser.open(brokers.url(1, `/console/${name}`));
      await other.waitForTimeout(4_000);
      await other.screenshot({ path: join(pictures, `${picture}-${name}.png`) });
      await other.close();
    }
  }

  async function withFault(id: number, fault: 'slow' | 'no-repair', check: () => Promise<void>): Promise<void> {
    const path = join(directory, `faults-${id}`, fault);
    writeFileSync(path, '');
    await check().finally(() => rmSync(path));
  }

  async function whileWriting(check: () => Promise<void>): Promise<void> {
    let isDone = false;
    const keepWriting = async () => {
      while (!isDone) await Promise.all([write(), page.waitForTimeout(100)]);
    };
    await Promise.all([keepWriting(), check().finally(() => (isDone = true))]);
  }

  const oneDown = ['fail broker-down', 'warn no-spare-voter', 'warn under-replicated'];

  test('no problem is reported after a clean rolling restart', async () => {
    for (const id of brokers.ids) {
      await brokers.kill(id, 'SIGTERM');
      brokers.startBroker(id);
      await brokers.waitUntilInSync();
    }

    await expectAgreement([], 'rolling-restart', { ...eventually, timeout: 20_000 });
  });

  test('if one broker is dead, /readyz, the metrics, doctor and the console all report the same problems', async () => {
    await brokers.kill(3);

    await expectAgreement(oneDown, 'one-dead');
  });

  test('if two brokers are dead, the surviving broker reports both within seconds', async () => {
    await Promise.all([brokers.kill(2), brokers.kill(3)]);

    await page.getByText('The cluster has no controller').first().waitFor({ timeout: 15_000 });
    for (const id of [2, 3]) await page.getByText(`Broker ${id} does not respond`).waitFor();
    await page.getByText('1 of 3').waitFor();
    expect(await findAccessibilityProblems(page)).toEqual([]);
    expect(await (await fetch(brokers.url(1, '/readyz'))).json()).toMatchObject({
      brokersOutOfService: [2, 3],
      partitionsWithoutLeader: null,
    });
    await expectAgreement(['fail no-controller', 'fail broker-down', 'fail backup-stale'], 'two-dead');
  });

  test('all health reports agree that a disk is full and that partitions are under-replicated', async ({ skip }) => {
    if (smallDisk === undefined) return skip('mounting a small disk needs root');
    smallDisk.fill(20e6);

    await whileWriting(() => expectAgreement(['fail disk-unwritable', 'warn under-replicated'], 'full-disk')).finally(smallDisk.empty);
  });

  test('a broker reports damaged records even if the damage is on another broker', async () => {
    const partition = (await api.listPartitions({ topic: 'orders' })).partitions.find(({ replicas }) => replicas[0] === 2)!.partition;
    const segment = join(brokers.dataDirectoryOf(2), `orders-${partition}`, `${'0'.repeat(20)}.log`);
    // A starting broker checks the batches after the last entry of the index, and would simply copy those again.
    for (const value of ['x', 'y']) await api.writeRecords({ topic: 'orders', records: { partition, value: value.repeat(10_000) } });
    await withFault(2, 'no-repair', async () => {
      await brokers.kill(2, 'SIGTERM');
      writeFileSync(segment, readFileSync(segment, 'latin1').replace('paid', 'pxid'), 'latin1');
      brokers.startBroker(2);
      await brokers.waitUntilReady([2]);
      // Broker 2 becomes the leader again, and a read finds the damage.
      const read = async () => {
        await runInProcess(['consume', 'orders', '-e', '-b', `localhost:${brokers.port(1)}`]);
        return readReadiness(1);
      };
      await expect.poll(read, { ...eventually, timeout: 40_000 }).toContain('fail damaged-records');

      await expectAgreement(['fail damaged-records'], 'damage');
    });
  });

  test('the bucket is unavailable', async () => {
    renameSync(bucket, `${bucket}-away`);
    writeFileSync(bucket, '');
    await write();

    await expectAgreement(['fail backup-stale'], 'bucket-outage').finally(() => {
      rmSync(bucket);
      renameSync(`${bucket}-away`, bucket);
    });
  });

  test('a stuck consumer group is reported with the warning group-behind', async () => {
    const consumer = new Kafka({ brokers: brokers.bootstrap.split(','), logLevel: logLevel.NOTHING }).consumer({ groupId: 'billing' });
    const { promise: hang, resolve: goOn } = Promise.withResolvers<void>();
    await api.commitGroupOffsets({ group: 'billing', offsets: [0, 1, 2].map((partition) => ({ topic: 'orders', partition, offset: 0 })) });
    await consumer.subscribe({ topic: 'orders' });
    const heartbeats: NodeJS.Timeout[] = [];
    await consumer.run({
      async eachMessage({ heartbeat }) {
        heartbeats[0] ??= setInterval(() => heartbeat().catch(() => {}), 3_000);
        await hang;
      },
    });

    await expectAgreement(['warn group-behind'], 'stuck-group').finally(async () => {
      clearInterval(heartbeats[0]);
      goOn();
      await consumer.disconnect();
      await api.deleteGroup({ group: 'billing' });
    });
  });

  test('a slow disk causes the warnings disk-slow and under-replicated', async () => {
    await withFault(2, 'slow', () => whileWriting(() => expectAgreement(['warn disk-slow', 'warn under-replicated'], 'slow-disk')));
  });
});
