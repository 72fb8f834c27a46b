import { afterAll, beforeAll, expect, test } from 'vitest';
import { runMainInTerminal } from '#cli/testing.ts';
import { runInProcess } from '#cli/testing-in-process.ts';
import { startCluster } from '#embed';
import { runCommand } from './cluster.ts';

let cluster: Awaited<ReturnType<typeof startCluster>>;
beforeAll(async () => {
  cluster = await startCluster({ brokers: 4, topics: { orders: { partitions: 4, replicationFactor: 3 } } });
});
afterAll(() => cluster?.close());

const argsOf = (command: string, broker = 1) => [...command.split(' '), `--bootstrap-server=${cluster.broker(broker).address}`];
const run = (command: string) => runInProcess(argsOf(command));
const status = async () => JSON.parse((await run('cluster status --json')).output);

test('a broker retirement continues after Ctrl-C, can be cancelled, and can be watched after the broker has stopped', {
  timeout: 120_000,
}, async () => {
  for (const partition of [0, 1, 2, 3])
    for (let count = 0; count < 4; count++) await cluster.produce('orders', { partition, value: 'x'.repeat(900_000) });
  expect((await run('cluster retire 4 --dry-run')).output).toMatch(/^4 +- +\d+ -> 0 /m);
  expect((await status()).goals.retiring).toEqual([]);

  const interrupted = runMainInTerminal(argsOf('cluster retire 4 --throttle=1KiB'));
  await interrupted.until(' left');
  interrupted.type('\x03');
  expect(await interrupted.ended).toBe(130);
  expect(interrupted.output).toContain('cluster retire 4 --cancel --bootstrap-server=');
  expect((await run('cluster status')).output).toMatch(/^4 +\S+ +retiring .*^Goals: retire broker 4$/ms);

  const cancelled = runCommand(argsOf('cluster retire 4'));
  await cancelled.untilError('already works on the retirement of broker 4');
  expect(await run('cluster retire 4 --cancel')).toMatchObject({ code: 0 });
  expect(await cancelled.ended).toBe(1);
  expect(cancelled.errors).toContain('Someone has cancelled or changed the retirement of broker 4.');

  expect(await run('cluster retire 4 --throttle=1KiB --no-wait --json')).toMatchObject({ output: expect.stringContaining('"running"') });
  const watching = runCommand(argsOf('cluster retire 4', 4));
  await watching.untilError('already works on');
  await cluster.broker(4).kill();
  expect(await run('cluster retire 4 --throttle=1GiB')).toMatchObject({ code: 0 });
  expect(await watching.ended, watching.errors).toBe(0);
  expect(watching.output).toContain('Broker 4 is retired.');
  expect(await run('cluster retire 4')).toMatchObject({ code: 0, output: expect.stringContaining('Broker 4 is already retired.') });
  expect(await status()).toMatchObject({ brokers: [{ id: 1 }, { id: 2 }, { id: 3 }], retired: [4] });
});

test('a retirement that lowers replication factors needs confirmation, and reset() brings the retired brokers back', {
  timeout: 120_000,
}, async () => {
  const question = 'Continue with fewer replicas? [y/N]';
  const refused = await run('cluster retire 3 4');
  expect(refused.code).toBe(2);
  expect(refused.errors).toMatch(/falls from 3 to 2 for .*orders.*will be the only voter.*Add --yes/s);

  for (const [answer, code, retired] of [
    ['', 1, false],
    ['y', 0, true],
  ] as const) {
    const asking = runMainInTerminal(argsOf('cluster retire 3 4'));
    await asking.until(question);
    asking.type(`${answer}\n`);
    expect(await asking.ended, asking.output).toBe(code);
    expect((await status()).retired.includes(3)).toBe(retired);
  }

  await cluster.broker(4).start();
  await cluster.reset();
  expect(await status()).toMatchObject({ brokers: Array(4).fill({ state: 'running' }), retired: [] });
});
