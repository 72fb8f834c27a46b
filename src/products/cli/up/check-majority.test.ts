import { expect, test } from 'vitest';
import { memoryDisk } from '#platform';
import { storeVoters } from '#raft/testing.ts';
import { checkMajority } from './check-majority.ts';
import { planCluster } from './up-options.ts';

/** Checks `up --count` with the data of these brokers, which belong to a cluster with voters 1, 2 and 3. */
function check(count: number, ids: readonly number[], voters = [1, 2, 3]): Promise<void> {
  const disk = memoryDisk();
  for (const id of ids) {
    storeVoters(disk, `/data/${id}`, voters);
    disk.open(`/data/${id}/meta.properties`, 'create').close();
  }
  return checkMajority(planCluster({ count: String(count), port: '8080', logLevel: 'warn', data: '/data' }, disk), disk);
}

test('`up` rejects a --count that starts only a minority of the voters', async () => {
  await expect(check(1, [1, 2, 3])).rejects.toThrow(
    '--count=1: the cluster needs at least 2 of its voters (brokers 1, 2, 3), whose data is in /data. Use --count=3, or another --data for a new cluster.',
  );
});

test('`up` forms no second cluster after the first brokers were retired and deleted', async () => {
  await expect(check(1, [3], [3])).rejects.toThrow('needs at least 1 of its voters (broker 3), whose data is in /data. Use --count=3');
});

test('`up` fails if the data of a majority of the voters is missing', async () => {
  await expect(check(3, [1])).rejects.toThrow(
    '/data lacks the data of brokers 2, 3, but the cluster needs at least 2 of its voters (brokers 1, 2, 3). Restore the missing directories',
  );
});

test.each([
  { count: 2, ids: [1, 2, 3], because: 'two of three voters are a majority' },
  { count: 3, ids: [1, 2], because: 'one broker may lose its disk' },
  { count: 1, ids: [1, 2, 3], voters: [1], because: 'brokers 2 and 3 are retired' },
  { count: 3, ids: [3], voters: [3], because: 'brokers 1 and 2 join a cluster that has shrunk' },
  { count: 3, ids: [], because: 'the cluster is new' },
])('`up --count=$count` accepts the data of brokers $ids: $because', async ({ count, ids, voters }) => {
  await expect(check(count, ids, voters)).resolves.toBeUndefined();
});
