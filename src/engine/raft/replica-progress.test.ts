import { expect, test } from 'vitest';
import { ReplicaProgress } from './replica-progress.ts';
import type { Voter } from './types.ts';

const voter: Voter = { id: 1, directoryId: 'voter', address: { host: 'a', port: 1 } };

test('fetches with many fake directory ids do not evict voters or other observers from the progress table', () => {
  const progress = new ReplicaProgress();
  const observer = { id: 4, directoryId: 'observer' };
  const flood = (now: number) => {
    for (let index = 0; index < 1100; index++) progress.saveFetchTime({ id: 99, directoryId: `${now} ${index}` }, [voter], now);
  };
  progress.saveFetchTime(voter, [voter], 0);

  flood(1);
  progress.saveFetchTime(observer, [voter], 2);
  flood(3);

  expect([progress.of(voter)?.lastFetchMs, progress.of(observer)?.lastFetchMs]).toEqual([0, 2]);
  expect(progress.observers([voter], 3)).toHaveLength(999);
});
