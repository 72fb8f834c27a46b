import { expect, test } from 'vitest';
import { startCluster } from '#embed';
import { runMain } from '../testing.ts';

test('`consume --group` commits only the records that it has printed, and its advice searches without a commit', async () => {
  await using cluster = await startCluster({
    topics: { orders: { partitions: 2, records: ['tea', 'tea', 'tea', 'cake', 'tea', 'cake'] } },
  });
  const consume = async (...args: string[]) => {
    const program = runMain(['consume', 'orders', '-b', cluster.bootstrap, ...args]);
    return { code: await program.ended, lines: program.output.split('\n').slice(0, -1), errors: program.errors };
  };

  const first = await consume('--group=billing', '--count=1');
  const refused = await consume('--group=billing', '--contains=cake', '-e');
  const found = await consume(/--offset=\S+\w/.exec(refused.errors)![0], '--contains=cake', '-e');
  const rest = await consume('--group=billing', '-e');

  expect(refused).toMatchObject({ code: 2, lines: [] });
  expect(found.lines).toEqual(['cake', 'cake']);
  expect([first.lines.length, rest.lines.length]).toEqual([1, 5]);
});
