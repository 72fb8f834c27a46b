import { expect, test } from 'vitest';
import { emptyImage } from '#metadata';
import { MetricSamples, type ScrapeContext } from '../metric-samples.ts';
import { replicationCollector } from './replication.ts';

test.each([
  { follower: 'has not fetched yet', fetchOffset: -1n, logStartOffset: 0n, logEndOffset: 1000n, expected: 0 },
  { follower: 'has not fetched the new records', fetchOffset: -1n, logStartOffset: 0n, logEndOffset: 1005n, expected: 5 },
  { follower: 'has not fetched since a deletion', fetchOffset: -1n, logStartOffset: 1003n, logEndOffset: 1005n, expected: 2 },
  { follower: 'has fetched an old offset', fetchOffset: 400n, logStartOffset: 0n, logEndOffset: 1005n, expected: 605 },
])('after an election at offset 1000, a follower that $follower lags by $expected records', async ({ fetchOffset, expected, ...log }) => {
  const leader = { startOffset: 1000n, followers: [{ brokerId: 2, logEndOffset: fetchOffset, lagMs: () => 0 }] };
  const services = { image: emptyImage, clock: { monotonic: () => 0 }, partitions: { all: () => [{ leader, log }], offline: new Map() } };
  const changes = { isrShrinks: 0, isrExpands: 0, lagShrinks: new Map() };
  const samples = new MetricSamples();
  const collector = replicationCollector();

  await collector.collect({ telemetry: { services, changes }, samples } as unknown as ScrapeContext);

  const lag = [...samples.listFamilies(collector.metrics)].find(
    ({ definition }) => definition.name === 'kafkalite_replication_lag_records',
  );
  expect(lag?.lines).toMatchObject([{ labels: { follower: 2 }, value: expected }]);
});
