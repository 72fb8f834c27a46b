import { type MetadataImage, MetadataLoader } from '#metadata';
import { batchesIn, crc32c } from '#protocol';
import { Partition, ReplicaManager } from '#replication';
import { PartitionLog } from '#storage';
import type { Waiter } from '#util';
import { CachedPartition, CachedPartitions } from '../../src/engine/broker/apis/fetch/cached-partitions.ts';
import { handleProduce } from '../../src/engine/broker/apis/produce/produce.ts';
import { FetchSession } from '../../src/engine/replication/fetch-session.ts';
import { Follower } from '../../src/engine/replication/follower.ts';
import { Handover, type HandoverFacts } from '../../src/engine/replication/handover.ts';
import { IsrState } from '../../src/engine/replication/isr-state.ts';
import { type FollowerFetch, Leader, type LogOffsets } from '../../src/engine/replication/leader.ts';
import type { AppendResult } from '../../src/engine/replication/partition.ts';
import type { EpochEnd } from '../../src/engine/replication/truncation.ts';
import { Durability } from '../../src/engine/storage/durability/durability.ts';
import { type Mutant, replaceGetter, replaceMethod } from './mutant.ts';

const followerLogs = new WeakSet<object>();

export const replicationMutants: Readonly<Record<string, Mutant>> = {
  'read-above-high-watermark': {
    breaks: 'consumers receive records above the high watermark',
    plant() {
      replaceMethod(
        Partition.prototype,
        'read',
        (read) =>
          async function (this: Partition, wanted: object) {
            const found = await read.call(this, { ...wanted, isolationLevel: 'all' });
            return { ...found, highWatermark: this.log.logEndOffset };
          },
      );
    },
  },
  'acknowledge-at-append': {
    breaks: 'produce requests are acknowledged as soon as the leader has appended the records',
    plant() {
      replaceMethod(
        Partition.prototype,
        'append',
        (append) =>
          function (this: Partition, records: unknown): AppendResult {
            return { ...append.call(this, records, undefined), mustWait: false };
          },
      );
    },
  },
  'acknowledge-acks-1-early': {
    breaks: 'a produce request with acks=1 is acknowledged before any follower has its records, as in Apache Kafka',
    plant() {
      let isEarly = false;
      replaceMethod(handleProduce, 'bind', (bind) => (dependencies: object) => {
        const bound = bind(dependencies);
        const handle = (request: { acks: number }, context: object) => {
          isEarly = request.acks === 1;
          try {
            return bound.handle(request, context);
          } finally {
            isEarly = false;
          }
        };
        return { ...bound, handle };
      });
      replaceMethod(
        Partition.prototype,
        'append',
        (append) =>
          function (this: Partition, records: unknown, wait: unknown) {
            return append.call(this, records, isEarly ? undefined : wait);
          },
      );
    },
  },
  'fetch-waits-for-all-flushes': {
    breaks: 'a follower fetches nothing until all its partitions are flushed, and the first append of a partition bypasses the journal',
    plant() {
      const fetched = new WeakMap<object, Map<Partition, Follower>>();
      replaceMethod(
        FetchSession.prototype,
        'set',
        (set) =>
          function (this: object, position: { replica: Partition; follower: Follower }) {
            fetched.set(this, (fetched.get(this) ?? new Map()).set(position.replica, position.follower));
            return set.call(this, position);
          },
      );
      const isFlushing = ([{ log, following }, follower]: [Partition, Follower]) =>
        following === follower && log.flushedOffset < log.logEndOffset;
      // The fetcher sends no request while its session is empty.
      replaceGetter(
        FetchSession.prototype,
        'size',
        (size) =>
          function (this: object) {
            return fetched.get(this)?.entries().some(isFlushing) ? 0 : size.call(this);
          },
      );
      replaceGetter(
        Durability.prototype,
        'mayDeferWrites',
        (mayDeferWrites) =>
          function (this: Durability) {
            return this.syncedOffset > 0n && mayDeferWrites.call(this);
          },
      );
    },
  },
  'handover-does-not-wait': {
    breaks: 'a leader hands over before its successor has all records',
    plant() {
      replaceMethod(
        Leader.prototype,
        'advanceHandover',
        (advance) =>
          function (this: Leader, { logEndOffset }: LogOffsets, ...rest: unknown[]) {
            return advance.call(this, { logEndOffset, flushedOffset: logEndOffset, highWatermark: logEndOffset }, ...rest);
          },
      );
    },
  },
  'handover-accepts-records': {
    breaks: 'a leader does not pause writes for a handover, so its successor never catches up',
    plant: () => replaceGetter(Leader.prototype, 'handover', () => () => undefined),
  },
  'handover-is-never-cancelled': {
    breaks: 'an optional handover refuses records until its successor has caught up',
    plant() {
      replaceMethod(
        Handover.prototype,
        'advance',
        (advance) =>
          function (this: Handover, facts: HandoverFacts, now: number) {
            advance.call(this, { ...facts, urgency: 'stop' }, now);
          },
      );
    },
  },
  'damage-is-not-reported': {
    breaks: 'a leader that cannot repair its damage keeps the partition',
    plant: () => replaceMethod(ReplicaManager.prototype, 'describeDamageChanges', () => () => []),
  },
  'commit-alone': {
    breaks: 'the high watermark is the flushed offset of the leader, whatever the followers have',
    plant() {
      replaceMethod(Leader.prototype, 'committedOffset', () => (log: LogOffsets) => log.flushedOffset);
    },
  },
  'leader-counts-unsynced': {
    breaks: 'the leader counts records that it has appended but not flushed as replicated',
    plant() {
      replaceMethod(
        Leader.prototype,
        'committedOffset',
        (committed) =>
          function (this: Leader, log: LogOffsets, now: number) {
            return committed.call(this, { ...copyLogOffsets(log), flushedOffset: log.logEndOffset }, now);
          },
      );
    },
  },
  'follower-counts-unsynced': {
    breaks: 'a follower fetches the next records before it has flushed the previous records',
    plant() {
      replaceMethod(
        Partition.prototype,
        'becomeFollower',
        (follow) =>
          function (this: Partition, ...args: unknown[]) {
            followerLogs.add(this.log);
            return follow.apply(this, args);
          },
      );
      replaceMethod(
        Partition.prototype,
        'becomeLeader',
        (lead) =>
          function (this: Partition, ...args: unknown[]) {
            followerLogs.delete(this.log);
            return lead.apply(this, args);
          },
      );
      replaceMethod(
        PartitionLog.prototype,
        'flushFor',
        (flushFor) =>
          function (this: PartitionLog, waiter: Waiter) {
            return followerLogs.has(this) ? waiter.resolve() : flushFor.call(this, waiter);
          },
      );
      replaceGetter(
        PartitionLog.prototype,
        'flushedOffset',
        (flushed) =>
          function (this: PartitionLog) {
            return followerLogs.has(this) ? this.logEndOffset : flushed.call(this);
          },
      );
    },
  },
  'isr-instead-of-maximal-isr': {
    breaks: 'while an ISR change is pending, the high watermark ignores the replicas that this change adds',
    plant() {
      replaceGetter(
        IsrState.prototype,
        'maximalIsr',
        () =>
          function (this: IsrState) {
            return this.isr;
          },
      );
    },
  },
  'new-isr-counts-at-once': {
    breaks: 'while an ISR change is pending, the high watermark ignores the replicas that this change removes',
    plant() {
      replaceGetter(
        IsrState.prototype,
        'maximalIsr',
        () =>
          function (this: IsrState) {
            return this.proposal?.isr.map(({ brokerId }) => brokerId) ?? this.isr;
          },
      );
    },
  },
  'min-isr-ignored': {
    breaks: 'records are accepted and committed with fewer in-sync replicas than min.insync.replicas',
    plant() {
      replaceGetter(Leader.prototype, 'hasEnoughReplicas', () => () => true);
    },
  },
  'join-below-epoch-start': {
    breaks: "a follower joins the ISR without all records before the leader epoch's start offset (KAFKA-7128)",
    plant() {
      replaceMethod(
        Leader.prototype,
        'proposeExpansion',
        (expansion) =>
          function (this: Leader & { startOffset: bigint }, replicaId: number, log: LogOffsets) {
            const { startOffset } = this;
            this.startOffset = 0n;
            try {
              return expansion.call(this, replicaId, log);
            } finally {
              this.startOffset = startOffset;
            }
          },
      );
    },
  },
  'join-below-high-watermark': {
    breaks: 'a follower joins the ISR with a log that ends below the high watermark',
    plant() {
      replaceMethod(
        Leader.prototype,
        'proposeExpansion',
        (expansion) =>
          function (this: Leader & { startOffset: bigint }, replicaId: number, log: LogOffsets) {
            const { startOffset } = this;
            this.startOffset = 0n;
            try {
              return expansion.call(this, replicaId, { ...copyLogOffsets(log), highWatermark: 0n });
            } finally {
              this.startOffset = startOffset;
            }
          },
      );
    },
  },
  'fetch-of-any-incarnation': {
    breaks: 'a follower can join the ISR because of a fetch request that it sent before its restart (KAFKA-15221)',
    plant() {
      let image: MetadataImage;
      replaceMethod(
        MetadataLoader.prototype,
        'handleCommit',
        (handleCommit) =>
          function (this: MetadataLoader, batch: unknown) {
            handleCommit.call(this, batch);
            image = this.image;
          },
      );
      replaceMethod(
        Partition.prototype,
        'handleFollowerFetch',
        (fetched) =>
          function (this: Partition, fetch: FollowerFetch) {
            return fetched.call(this, { ...fetch, brokerEpoch: image.brokers.get(fetch.replicaId)?.epoch ?? -1n });
          },
      );
    },
  },
  'any-leader-epoch': {
    breaks: 'a broker accepts fetches with an older or newer leader epoch than its own',
    plant() {
      for (const name of ['checkLeader', 'checkReplica'])
        replaceMethod(
          Partition.prototype,
          name,
          (check) =>
            function (this: Partition) {
              return check.call(this, -1);
            },
        );
    },
  },
  'truncate-to-high-watermark': {
    breaks: 'a new follower truncates its log to its high watermark (KIP-101)',
    plant() {
      replaceMethod(
        Partition.prototype,
        'becomeFollower',
        (follow) =>
          function (this: Partition, ...args: unknown[]) {
            if (this.log.logEndOffset > this.highWatermark) void this.log.truncateTo(this.highWatermark);
            return follow.apply(this, args);
          },
      );
    },
  },
  'truncate-by-one-epoch': {
    breaks: "a follower truncates to the end of the leader's epoch without comparing its own epochs (KIP-279)",
    plant() {
      replaceMethod(
        Follower.prototype,
        'truncate',
        (truncate) =>
          function (this: Follower, divergingEpoch: EpochEnd, ...rest: unknown[]) {
            return truncate.call(this, { epoch: Number.MAX_SAFE_INTEGER, endOffset: divergingEpoch.endOffset }, ...rest);
          },
      );
    },
  },
  'missed-changes': {
    breaks: 'a fetch session misses 1 % of its partition changes',
    plant() {
      let changes = 0;
      replaceMethod(
        CachedPartition.prototype,
        'watch',
        (watch) =>
          function (this: CachedPartition, partition: (callback: () => void) => () => void) {
            return watch.call(this, (changed: () => void) => partition(++changes % 100 === 0 ? () => {} : changed));
          },
      );
    },
  },
  'no-second-look': {
    breaks: 'a fetch session skips partitions after an error, a full response, or an out-of-sync follower',
    plant() {
      replaceMethod(CachedPartitions.prototype, 'markChanged', () => () => {});
    },
  },
  'follower-changes-timestamps': {
    breaks: 'a follower stores its batches with another timestamp than the leader',
    plant() {
      replaceMethod(
        Follower.prototype,
        'append',
        (append) =>
          function (this: Follower, fetched: { records: Buffer }) {
            const records = Buffer.from(fetched.records);
            for (const { buffer, maxTimestamp } of batchesIn(records)) {
              buffer.writeBigInt64BE(maxTimestamp + 1n, 35);
              buffer.writeUInt32BE(crc32c(buffer.subarray(21)), 17);
            }
            return append.call(this, { ...fetched, records });
          },
      );
    },
  },
  'no-truncation': {
    breaks: 'a follower keeps records that its leader does not have, and appends after them',
    plant() {
      replaceMethod(Follower.prototype, 'truncate', () => () => Promise.resolve());
    },
  },
};

/** Copies the offsets of a log. Object spread would not copy them, because they are getters. */
function copyLogOffsets({ logEndOffset, flushedOffset, highWatermark }: LogOffsets): LogOffsets {
  return { logEndOffset, flushedOffset, highWatermark };
}
