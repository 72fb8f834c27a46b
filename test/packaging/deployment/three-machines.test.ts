import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { applyExport, parseConsoleBlock, runConsoleBlock } from '../../support/console-block.ts';
import { SimulatedNetwork } from '../../support/namespaces.ts';
import { codeBlocksOf } from '../../support/pages.ts';
import { until } from '../../support/until.ts';
import { canMakeNamespaces } from './wanted.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const ids = [1, 2, 3];
const machine = (id: number) => `machine-${id}`;

/** The commands of an operator who checks the cluster, with their output. */
const healthCheck = `$ export KAFKA_BOOTSTRAP_SERVERS=10.0.0.1:9092,10.0.0.2:9092,10.0.0.3:9092
$ kafka-lite-cluster doctor
ok    kafka-lite-cluster: 0.1.0
ok    Node: v24.21.0
ok    Speed tricks: zlib, sockets, koffi, crc32, v8-flags, code-cache, early-free on
ok    Broker 1: reachable at 10.0.0.1:9092
ok    Broker 2: reachable at 10.0.0.2:9092
ok    Broker 3: reachable at 10.0.0.3:9092
ok    Controller: broker 1
ok    Quorum: 3 voters tolerate 1 failure
ok    Disk of broker 1: /var/lib/kafka-lite-cluster (80 of 271 GB free)
ok    Disk of broker 2: /var/lib/kafka-lite-cluster (80 of 271 GB free)
ok    Disk of broker 3: /var/lib/kafka-lite-cluster (80 of 271 GB free)
ok    Partitions: 0, all with a leader and all replicas in sync
ok    Clocks: within 5 s of this machine's
$ kafka-lite-cluster quorum describe
Leader 1 in epoch 1; 3 voters, 0 observers; committed up to offset 18
  NODE  ROLE    LOG END  LAG  CAUGHT UP   DIRECTORY
  1     leader  18       0    now         DFfrGlwqS4K1n_DFbVKD4Q
  2     voter   18       0    173 ms ago  wlb8vaZ5RbCZDpr3E1fzIA
  3     voter   18       0    171 ms ago  Ke_qhK-9RL2zh0FYnYolkw
$ curl -s 10.0.0.1:9092/readyz
{"status":"ready","broker":1,"clusterId":"7HA0x6Q2LppM43esBLiwQw","trouble":null,"brokersOutOfService":[],"partitionsWithoutLeader":0,"partitionsBelowMinIsr":0,"partitionsUnderReplicated":0,"votes":true,"partitionsNotInSync":0,"warnings":[],"health":"ok","problems":[]}
`;

/** The commands that save a topic to a file and load it into another topic, with their output. */
const saveAndLoad = `$ kafka-lite-cluster consume orders -e -o ndjson --no-decode | gzip > orders.ndjson.gz
$ kafka-lite-cluster topic create restored --partitions=3
Created restored with 3 partitions and 3 replicas each.
$ gunzip < orders.ndjson.gz | kafka-lite-cluster produce restored -i ndjson --keep-partitions
Wrote 2 records to restored.
`;

const waitUntilCaughtUp = (id: number) => `until curl -s 10.0.0.${id}:9092/readyz/caught-up -f -o /dev/null; do sleep 1; done`;

describe.runIf(canMakeNamespaces)('a cluster on three simulated machines', { timeout: 240_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'kafka-lite-machines-'));
  const brokers = new Map<number, Program>();
  const variables: Record<string, string> = { NO_COLOR: '1' };
  let network: SimulatedNetwork | undefined;

  const blocksFor = (page: string) =>
    codeBlocksOf(page).filter(({ note }) => note === 'run by test/packaging/deployment/three-machines.test.ts');
  const [deployment, check, ...othersOfDeployment] = blocksFor('docs/operating/deployment.md');

  beforeAll(async () => {
    const bin = join(folder, 'bin');
    mkdirSync(bin);
    writeFileSync(join(bin, 'kafka-lite-cluster'), `#!/bin/sh\nexec "${process.execPath}" "${join(root, 'kafka-lite-cluster')}" "$@"\n`);
    chmodSync(join(bin, 'kafka-lite-cluster'), 0o755);
    variables['PATH'] = `${bin}:${process.env['PATH']}`;
    network = await SimulatedNetwork.create([...ids.map(machine), 'desk'], '10.0.0');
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

  /** Runs each command of a transcript and compares the output. @param normalize removes the parts that differ between runs */
  async function runBlock(transcript: string, normalize = (text: string) => text): Promise<void> {
    for (const { command, prints } of parseConsoleBlock(transcript)) {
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

  test('this file runs every code block of deployment.md that is marked for it', () => {
    expect(othersOfDeployment).toEqual([]);
  });

  test('all three brokers become ready, and accept connections from other machines', async () => {
    for (const [id, program] of brokers) {
      await program.until(`Broker ${id} running on :9092\n`, { timeoutMs: 60_000 });
    }
    await until(async () => (await Promise.all(ids.map(isWhole))).every((it) => it), { forMs: 60_000 });
    expect((await type('curl -s -o /dev/null -w %{http_code} 10.0.0.2:9092/healthz')).stdout).toBe('200');
  });

  test('doctor, quorum describe and /readyz report a healthy cluster', async () => {
    await runConsoleBlock(check!.code, async (command) => (await type(command)).stdout);
    await runBlock(healthCheck, (text) =>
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

    for (const id of ids) {
      const stopped = performance.now();
      brokers.get(id)!.signal('SIGTERM');
      expect(await brokers.get(id)!.ended).toBe(0);
      expect(performance.now() - stopped).toBeLessThan(30_000);
      startBroker(id);
      expect((await type(waitUntilCaughtUp(id))).code).toBe(0);
    }
    writer.endInput();

    expect(await writer.ended, writer.errors).toBe(0);
    const { acknowledged, ...trouble } = JSON.parse(writer.output.replace('started\n', '')) as { acknowledged: number };
    expect(trouble).toEqual({ refused: [], missing: [] });
    expect(acknowledged).toBeGreaterThan(100);
  });

  test('consume and produce save a topic to a file and restore it to another topic', async () => {
    await type('kafka-lite-cluster topic create orders --partitions=3');
    await type("printf 'order-1:placed\\norder-1:paid\\n' | kafka-lite-cluster produce orders -K :");

    await runBlock(saveAndLoad);

    const { stdout } = await type("kafka-lite-cluster consume restored -e -f '%p %k %v\\n'");
    expect(stdout).toBe('1 order-1 placed\n1 order-1 paid\n');
  });

  test('a broker with a new disk copies its replicas and becomes a voter again automatically', async () => {
    brokers.get(3)!.signal('SIGKILL');
    await brokers.get(3)!.ended;
    rmSync(join(folder, 'disk-3'), { recursive: true });
    startBroker(3);
    await until(() => isWhole(3), { forMs: 60_000, details: () => brokers.get(3)!.errors.slice(-2_000) });

    expect((await type(waitUntilCaughtUp(3))).code).toBe(0);

    const { stdout } = await type('kafka-lite-cluster doctor');
    expect(stdout).toContain('Quorum: 3 voters tolerate 1 failure');
    // Check that broker 3 is a voter again: only then can brokers 1 and 3 continue without broker 2.
    brokers.get(2)!.signal('SIGKILL');
    expect((await type('kafka-lite-cluster topic create after --replication-factor=1')).stdout).toContain('Created after');
    expect((await type("kafka-lite-cluster consume restored -e -f '%p %k %v\\n'")).stdout).toBe('1 order-1 placed\n1 order-1 paid\n');
  });
});
