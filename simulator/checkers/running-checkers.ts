import type { ClusterObserver, SimulatedCluster } from '../simulated-cluster.ts';
import type { Timeline } from '../timeline.ts';
import { CommittedMetadataChecker } from './committed-metadata.ts';
import { CommittedOffsets } from './committed-offsets.ts';
import { FlushedRecordsChecker } from './flushed-records.ts';
import { HighWatermarkChecker } from './high-watermark-checker.ts';
import { IntactLogsChecker } from './intact-logs.ts';
import { IsrAndElrChecker } from './isr-and-elr-checker.ts';
import { LeaderCandidateChecker } from './leader-candidates.ts';
import { MetadataImageWatcher } from './metadata-image-watcher.ts';
import { OneLeaderPerEpochChecker } from './one-leader-per-epoch.ts';
import { OneVotePerEpochChecker } from './one-vote-per-epoch.ts';

/** The checkers that run after every event of a simulated cluster. */
export class RunningCheckers {
  readonly committed = new CommittedOffsets();
  readonly leaders = new OneLeaderPerEpochChecker();
  readonly images: MetadataImageWatcher;
  /** A workload may add its own checkers. */
  readonly observers: ClusterObserver[];

  /**
   * @param options.mayLose true if power failures may lose committed records
   * @param options.areLogsIntact true if no fault corrupts a log
   * @param options.hasOlderHints true if a fault deletes hint files, or restores older versions
   * @param options.hasManyPartitions true if it would be too slow to check every partition after every event
   */
  constructor(options: {
    timeline: Timeline;
    mayLose: boolean;
    areLogsIntact?: boolean;
    hasOlderHints?: boolean;
    hasManyPartitions?: boolean;
    cluster: () => SimulatedCluster;
  }) {
    const { timeline, mayLose, cluster } = options;
    const candidates = mayLose ? [] : [new LeaderCandidateChecker(cluster, this.committed)];
    this.images = new MetadataImageWatcher(timeline, [new IsrAndElrChecker(), ...candidates]);
    const partitions = new HighWatermarkChecker({
      committed: this.committed,
      latestImage: () => this.images.latest,
      mayLose,
      partitionsPerEvent: options.hasManyPartitions ? 8 : Number.POSITIVE_INFINITY,
    });
    this.observers = [
      this.leaders,
      new OneVotePerEpochChecker(),
      new CommittedMetadataChecker(),
      this.images,
      partitions,
      ...(options.areLogsIntact ? [new IntactLogsChecker(options.hasOlderHints ?? false), new FlushedRecordsChecker()] : []),
    ];
  }
}
