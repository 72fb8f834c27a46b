import { expect, test } from 'vitest';
import type { Log } from '#storage';
import { needsSnapshot, PartitionLogView } from './log-view.ts';
import type { SnapshotStore } from './snapshot-store.ts';

test('if a log of Apache Kafka starts where no snapshot ends, a replica needs a snapshot only for deleted records', () => {
  const entries = [
    { epoch: 5, startOffset: 1000n },
    { epoch: 6, startOffset: 5000n },
  ];
  const latest = { epoch: 6, endOffset: 5100n };
  const log = { logStartOffset: 1000n, logEndOffset: 5200n, epochs: { entries } };
  const view = new PartitionLogView(log as unknown as Log, { ids: [latest], latest } as unknown as SnapshotStore);

  expect(needsSnapshot(view, { epoch: 5, endOffset: 4990n })).toBe(false);
  expect(needsSnapshot(view, { epoch: 5, endOffset: 999n })).toBe(true);
  expect(needsSnapshot(view, { epoch: 4, endOffset: 1200n })).toBe(true);
});
