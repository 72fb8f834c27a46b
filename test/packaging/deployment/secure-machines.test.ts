import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { SimulatedNetwork } from '../../support/namespaces.ts';
import { codeBlocksOf } from '../../support/pages.ts';
import { canMakeNamespaces } from './wanted.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const machines = ['machine-1', 'machine-2', 'machine-3', 'desk'];

/** Runs the commands in docs/operating/security.md, each on its own simulated machine with an empty folder. */
describe.runIf(canMakeNamespaces)('a secure cluster on three simulated machines', { timeout: 240_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'kafka-lite-secure-'));
  const variables: Record<string, string> = { NO_COLOR: '1' };
  const [start, list, printToken, joinBroker] = codeBlocksOf('docs/operating/security.md')
    .filter(({ note }) => note === 'run by test/packaging/deployment/secure-machines.test.ts')
    .map(({ code }) => code.trim()) as [string, string, string, string];
  let network: SimulatedNetwork;

  beforeAll(async () => {
    const bin = join(folder, 'bin');
    mkdirSync(bin);
    writeFileSync(join(bin, 'kafka-lite-cluster'), `#!/bin/sh\nexec "${process.execPath}" "${join(root, 'kafka-lite-cluster')}" "$@"\n`);
    chmodSync(join(bin, 'kafka-lite-cluster'), 0o755);
    variables['PATH'] = `${bin}:${process.env['PATH']}`;
    for (const machine of machines) mkdirSync(join(folder, machine));
    network = await SimulatedNetwork.create(machines, '10.0.0');
  }, 60_000);
  afterAll(async () => {
    await network?.close();
    rmSync(folder, { recursive: true, force: true });
  }, 60_000);

  const startOn = (machine: string, command: string): Program =>
    network.start(machine, 'sh', ['-c', `cd '${join(folder, machine)}' && exec ${command}`], variables);
  const runOn = async (machine: string, command: string): Promise<string> => {
    const { code, stdout, stderr } = await network.run(machine, 'bash', ['-c', `cd '${join(folder, machine)}' && ${command}`], variables);
    expect({ command, code }, stderr).toEqual({ command, code: 0 });
    return stdout.trim();
  };

  test('each broker of a secure cluster starts with one command, and a client on a fourth machine needs only one file', async () => {
    await startOn('machine-1', start).until('Broker 1 running', { timeoutMs: 60_000 });
    await runOn('machine-1', printToken);
    expect(await runOn('machine-1', 'cat join-token')).toMatch(/^10\.0\.0\.1:9092#/);
    for (const id of [2, 3]) {
      copyFileSync(join(folder, 'machine-1/join-token'), join(folder, `machine-${id}/join-token`));
      await startOn(`machine-${id}`, joinBroker).until(`Broker ${id} running on :9092`, { timeoutMs: 60_000 });
    }
    copyFileSync(join(folder, 'machine-1/kafka-lite-data/1/security/client.properties'), join(folder, 'desk/client.properties'));

    await runOn('desk', 'kafka-lite-cluster topic create orders --replication-factor=3 --command-config=client.properties');
    await runOn('desk', 'echo paid | kafka-lite-cluster produce orders --command-config=client.properties');

    expect(await runOn('desk', list)).toMatch(/^NAME .*\norders +1 +3 +1 +\d+ B$/);
    expect(await runOn('desk', 'kafka-lite-cluster consume orders --exit --command-config=client.properties')).toBe('paid');
    const describeQuorum = () => runOn('desk', 'kafka-lite-cluster quorum describe --command-config=client.properties');
    await expect.poll(describeQuorum, { timeout: 30_000 }).toContain('3 voters');
    expect((await network.run('desk', 'curl', ['-sk', 'https://10.0.0.2:9092/list-topics', '-w', '%{http_code}'])).stdout).toMatch(/401$/);
  });
});
