import type { Platform } from '#platform';
import type { Log } from '#storage';
import { CommitFeed, type RaftListener } from './commit-feed.ts';
import type { RecoveredRaftState } from './recovery.ts';

/** Delivers the snapshot and the whole log to the listener, including uncommitted records. */
export function deliverLog(
  log: Log,
  { loaded }: Pick<RecoveredRaftState, 'loaded'>,
  listener: RaftListener,
  platform: Pick<Platform, 'clock' | 'log'>,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const feed = new CommitFeed({
      log,
      position: loaded?.id.endOffset ?? 0n,
      clock: platform.clock,
      logger: platform.log,
      failed: reject,
    });
    feed.add(listener);
    // Detect the end of the delivery with a dummy leader change. It is queued last, so listeners receive it after all records.
    feed.add({ handleCommit() {}, handleSnapshot() {}, handleLeaderChange: () => resolve() });
    if (loaded !== undefined) feed.push({ type: 'snapshot', snapshot: loaded });
    feed.push({ type: 'commit', upTo: log.logEndOffset });
    feed.push({ type: 'leader', leaderId: -1, leaderEpoch: 0 });
    feed.run();
  });
}
