import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { applyExport, parseConsoleBlock } from '../../support/console-block.ts';
import { SimulatedNetwork } from '../../support/namespaces.ts';
import { codeBlocksOf } from '../../support/pages.ts';
import { until } from '../../support/until.ts';
import { canMakeNamespaces } from './wanted.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const ids = [1, 2, 3];
const machine = (id: number) => `machine-${id}`;

describe.runIf(canMakeNamespaces)('a cluster on three simulated machines', { timeout: 240_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'kafka-lite-machines-'));
  const brokers = new Map<number, Program>();
  const variables: Record<string, string> = { NO_COLOR: '1' };
  let network: SimulatedNetwork | undefined;

  const blocksFor = (page: string) =>
    codeBlocksOf(page).filter(({ note }) => note === 'run by test/packaging/deployment/three-machines.test.ts');
  const [deployment, ...othersOfDeployment] = blocksFor('docs/operating/deployment.md');
  const [start, ...shown] = blocksFor('docs/getting-started.md').map(({ code }) => parseConsoleBlock(code));
  const block = (beginning: string) => shown.find(([first]) => first!.command.startsWith(beginning))!;

  beforeAll(async () => {
    const bin = join(folder, 'bin');
    mkdirSync(bin);
    writeFileSync(join(bin, 'kafka-lite-cluster'), `#!/bin/sh\nexec "${process.execPath}" "${join(root, 'kafka-lite-cluster')}" "$@"\n`);
    chmodSync(join(bin, 'kafka-lite-cluster'), 0o755);
    variables['PATH'] = `${bin}:${process.env['PATH']}`;
    network = await SimulatedNetwork.create([...ids.map(machine), 'desk'], folder, '10.0.0');
    for (const id of ids) startBroker(id);
  }, 60_000);
  afterAll(async () => {
    await network?.close();
    rmSync(folder, { recursive: true, force: true });
  }, 60_000);

  /** Starts a broker with the documented command for the first machine. */
  function startBroker(id: number): void {
    const disk = join(folder, `disk-${id}`);
    mkdirSync(disk, { recursive: true });
    const command = deployment!.code.trim().replace('--id=1 ', `--id=${id} `);
    // Each process of `ip netns exec` has its own mounts, so each machine gets its own /var/lib.
    const script = `mount --bind '${disk}' /var/lib && exec ${command}`;
    brokers.set(id, network!.start(machine(id), 'sh', ['-c', script], variables));
  }

  /** Runs a command on the simulated machine `desk`, which has no broker. */
  const type = (command: string) => network!.run('desk', 'bash', ['-o', 'pipefail', '-c', `cd '${folder}'; ${command}`], variables);

  /** Runs each command of a documented block and compares the output. @param normalize removes the parts that differ between runs */
  async function runBlock(beginning: string, normalize = (text: string) => text): Promise<void> {
    for (const { command, prints } of block(beginning)) {
      if (applyExport(command, variables)) continue;
      const { code, stdout } = await type(`{ ${command}; } 2>&1`);
      expect({ command, code, prints: normalize(stdout.replace(/([^\n])$/, '$1\n')) }).toEqual({
        command,
        code: 0,
        prints: normalize(prints),
      });
    }
  }

  const withoutIds = (text: string) => text.replaceAll(/(?<![\w-])[\w-]{22}(?![\w-])/g, 'ID');
  const isWhole = async (id: number) => (await type(`curl -s 10.0.0.${id}:9092/readyz`)).stdout.includes('"partitionsUnderReplicated":0');

  /** The first words of the documented code blocks that the tests in this file run. */
  const documentedBlocks = {
    look: 'export KAFKA_BOOTSTRAP_SERVERS',
    wait: 'until curl -s 10.0.0.1',
    backUp: 'kafka-lite-cluster consume',
    votesAgain: 'until curl -s 10.0.0.3',
  };

  test('deployment.md and getting-started.md show the same start command, and this file runs every code block marked for it', () => {
    expect(start!.map(({ command }) => `${command}\n`)).toEqual([deployment!.code]);
    expect(othersOfDeployment).toEqual([]);
    expect(
      shown.map(([first]) => Object.values(documentedBlocks).find((beginning) => first!.command.startsWith(beginning)) ?? first!.command),
    ).toEqual(Object.values(documentedBlocks));
  });

  test('all three brokers become ready, and accept connections from other machines', async () => {
    for (const [id, program] of brokers) {
      await program.until(start![0]!.prints.replace('1', String(id)), { timeoutMs: 60_000 });
    }
    await until(async () => (await Promise.all(ids.map(isWhole))).every((it) => it), { forMs: 60_000 });
    expect((await type('curl -s -o /dev/null -w %{http_code} 10.0.0.2:9092/healthz')).stdout).toBe('200');
  });

  test('doctor, quorum describe and /readyz report a healthy cluster', async () => {
    await runBlock(documentedBlocks.look, (text) =>
      withoutIds(text)
        .replaceAll(/(Node|kafka-lite-cluster|Disk of broker \d): .*/g, '$1')
        .replaceAll(/(Controller: broker|Leader|epoch|offset) \d+/g, '$1')
        .replaceAll(/^ +[123] +(leader|voter) +\d+ +\d+ +(\d+ ms ago|now) /gm, '$1 ')
        .replaceAll(/ +/g, ' '),
    );
  });

  test('no produce request fails and no acknowledged record is lost while the brokers restart one by one under load', async () => {
    expect((await type('kafka-lite-cluster topic create steady --partitions=3')).code).toBe(0);
    const writer = network!.start('desk', process.execPath, [
      join(import.meta.dirname, 'kafkajs-steady.mjs'),
      variables['KAFKA_BOOTSTRAP_SERVERS']!,
      'steady',
    ]);
    await writer.until('started');
    const wait = block(documentedBlocks.wait)[0]!.command;

    for (const id of ids) {
      const stopped = performance.now();
      brokers.get(id)!.signal('SIGTERM');
      expect(await brokers.get(id)!.ended).toBe(0);
      expect(performance.now() - stopped).toBeLessThan(30_000);
      startBroker(id);
      expect((await type(wait.replace('10.0.0.1', `10.0.0.${id}`))).code).toBe(0);
    }
    writer.endInput();

    expect(await writer.ended, writer.errors).toBe(0);
    const { acknowledged, ...trouble } = JSON.parse(writer.output.replace('started\n', '')) as { acknowledged: number };
    expect(trouble).toEqual({ refused: [], missing: [] });
    expect(acknowledged).toBeGreaterThan(100);
  });

  test('the documented commands save a topic to a file and restore it to another topic', async () => {
    await type('kafka-lite-cluster topic create orders --partitions=3');
    await type("printf 'order-1:placed\\norder-1:paid\\n' | kafka-lite-cluster produce orders -K :");

    await runBlock(documentedBlocks.backUp);

    const { stdout } = await type("kafka-lite-cluster consume restored -e -f '%p %k %v\\n'");
    expect(stdout).toBe('1 order-1 placed\n1 order-1 paid\n');
  });

  test('a broker with a new disk copies its replicas and becomes a voter again automatically', async () => {
    brokers.get(3)!.signal('SIGKILL');
    await brokers.get(3)!.ended;
    rmSync(join(folder, 'disk-3'), { recursive: true });
    startBroker(3);
    await until(() => isWhole(3), { forMs: 60_000, details: () => brokers.get(3)!.errors.slice(-2_000) });

    await runBlock(documentedBlocks.votesAgain);

    const { stdout } = await type('kafka-lite-cluster doctor');
    expect(stdout).toContain('Quorum: 3 voters tolerate 1 failure');
    // Check that broker 3 is a voter again: only then can brokers 1 and 3 continue without broker 2.
    brokers.get(2)!.signal('SIGKILL');
    expect((await type('kafka-lite-cluster topic create after --replication-factor=1')).stdout).toContain('Created after');
    expect((await type("kafka-lite-cluster consume restored -e -f '%p %k %v\\n'")).stdout).toBe('1 order-1 placed\n1 order-1 paid\n');
  });
});
