import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { BrokerProcesses } from '../support/broker-processes.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { eventually, http, runCommand } from './cluster.ts';

const steps = codeBlocksOf('docs/operating/lost-disks.md').find(({ code }) => code.startsWith('kafka-lite-cluster quorum recover'));
const [look, recover] = steps!.code.trimEnd().split('\n');

test('a cluster that has lost two of three disks reports this, and `quorum recover` restores the cluster from the third disk', {
  timeout: 240_000,
}, async () => {
  await using brokers = await BrokerProcesses.start(3);
  const body = async (id: number, path: string) => (await http('GET', brokers.url(id, path)).catch(() => undefined))?.body ?? '';
  /** Runs a command from the documentation page with the data directory of broker 1. */
  const run = async (line: string) => {
    const args = line.split(' ').slice(1);
    const program = runCommand(args.map((arg) => (arg.startsWith('--data=') ? `--data=${brokers.dataDirectoryOf(1)}` : arg)));
    program.endInput();
    return { code: await program.ended, output: program.output, errors: program.errors };
  };
  await http('POST', brokers.url(1, '/create-topic'), JSON.stringify({ topic: 'orders', partitions: 1 }));
  await http('POST', brokers.url(1, '/produce'), JSON.stringify({ topic: 'orders', partition: 0, message: 'paid' }));

  for (const id of [2, 3]) await brokers.kill(id);
  for (const id of [2, 3]) rmSync(brokers.dataDirectoryOf(id), { recursive: true });
  for (const id of [2, 3]) brokers.startBroker(id);
  // Usually, /readyz reports that 2 of 3 voters have lost their disks.
  // If broker 2 or 3 was already removed from the voters, /readyz reports 1 of 2 voters instead.
  await eventually(
    () => body(1, '/readyz'),
    (response) => /2 of its 3 voters have lost their disks \(2, 3\)|1 of its 2 voters have lost their disks \([23]\)/.test(response),
    60_000,
  );
  expect(await run(look!)).toMatchObject({ code: 1, errors: expect.stringContaining('in use') });

  for (const id of brokers.ids) await brokers.kill(id);
  expect(await run(look!)).toMatchObject({ code: 0, output: expect.stringContaining('Dry run: nothing was changed.') });
  expect(await run(recover!)).toMatchObject({ code: 0, output: expect.stringContaining('Broker 1 is now the only voter.') });
  for (const id of brokers.ids) brokers.startBroker(id);

  for (const id of brokers.ids)
    await eventually(
      () => body(id, '/readyz'),
      (response) => response.includes('"trouble":null') && response.includes('"votes":true,"partitionsNotInSync":0'),
      90_000,
    );
  expect(await body(2, '/consume?topic=orders&partition=0&offset=0')).toBe('{"offset":0,"message":"paid"}');
});
