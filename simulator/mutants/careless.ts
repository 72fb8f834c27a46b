import { VoterKeeper } from '#broker/services/goals/voter-keeper.ts';
import { BrokerStatus } from '#broker/services/membership/broker-status.ts';
import { Startup } from '#broker/services/membership/startup/startup.ts';
import { Raft } from '#raft';
import { defaultRaftConfig } from '#raft/types.ts';
import { Partition, ReplicaManager } from '#replication';
import type { IsrProposal } from '#replication/isr-state.ts';
import { Leader } from '#replication/leader.ts';
import { findingRows, PartitionLog } from '#storage';
import { LastRun } from '#storage/recovery/last-run.ts';
import { BrokerClient } from '#transport';
import { FrameSplitter } from '#transport/frame-splitter.ts';
import { type Mutant, replaceGetter, replaceMethod, replaceValue } from './mutant.ts';

/** Rules that this broker once had, and that only the careless workload shows to be wrong. */
export const carelessMutants: Readonly<Record<string, Mutant>> = {
  'bootstrap-does-not-wait': {
    breaks: 'a majority of new brokers forms a cluster 400 ms after it has met',
    plant: () => replaceValue(defaultRaftConfig, 'formationGraceMs', 400),
  },
  'only-voter-does-not-ask': {
    breaks: 'a broker that is the only voter in its log leads at once, whatever its peers know',
    plant() {
      replaceMethod(
        Raft.prototype,
        'lacks',
        (lacks) =>
          function (this: Raft, ...args: unknown[]) {
            return this.voters.length > 1 && lacks.apply(this, args);
          },
      );
      replaceMethod(
        Raft,
        'open',
        (open) =>
          function (this: unknown, options: Parameters<typeof Raft.open>[0]) {
            return open.call(this, { ...options, config: { ...options.config, defersAsOnlyVoter: false } });
          },
      );
    },
  },
  'cold-start-does-not-wait': {
    breaks: 'a majority of stale voters elects a controller before the voter with the latest log has started',
    plant() {
      replaceMethod(
        Raft,
        'open',
        (open) => (options: Parameters<typeof Raft.open>[0]) =>
          open.call(Raft, { ...options, config: { ...options.config, defersAmongVoters: false } }),
      );
    },
  },
  'later-observer-is-ignored': {
    breaks: 'restored voters do not copy the later metadata of a broker that is no voter',
    plant: () => replaceMethod(Raft.prototype, 'readAfter', () => async () => Buffer.alloc(0)),
  },
  'shutdown-does-not-drain': {
    breaks: 'a leader appends records until its controlled shutdown is complete',
    plant: () => replaceMethod(ReplicaManager.prototype, 'handOverAll', () => async () => {}),
  },
  'identity-checked-once': {
    breaks: 'a broker that has started ignores the rejoin request of another cluster',
    plant() {
      replaceMethod(
        Startup.prototype,
        'respond',
        (respond) =>
          function (this: Startup, request: Parameters<Startup['respond']>[0]) {
            return respond.call(this, { ...request, expected: { ...request.expected, id: -1 } });
          },
      );
    },
  },
  'loss-per-broker': {
    breaks: 'a loss in one partition, or a missing checkpoint file, counts for all partitions of a broker, and any replica leads then',
    plant() {
      replaceValue(findingRows.missingRecoveryPoints, 'mayLoseRecords', true);
      replaceMethod(LastRun.prototype, 'markLost', () => LastRun.prototype.markOutdated);
      replaceMethod(
        ReplicaManager.prototype,
        'describeLogsForRecovery',
        (describe) =>
          function (this: ReplicaManager) {
            return describe.call(this).map((log: object) => ({ ...log, lastEpoch: 0, logStartOffset: 0n, logEndOffset: 0n }));
          },
      );
    },
  },
  'shorter-log-keeps-leading': {
    breaks: 'a leader that has lost records without a trace keeps the partition, although a follower has them',
    plant: () => replaceMethod(Leader.prototype, 'considerReplacement', () => () => {}),
  },
  'truncation-erases': {
    breaks: 'a follower deletes the records above its high watermark that the leader lacks',
    plant: () => replaceMethod(PartitionLog.prototype, 'quarantine', () => async () => {}),
  },
  'first-segment-sets-log-start': {
    breaks: 'a log without hints starts at its first segment, and the followers delete what is before it',
    plant() {
      replaceValue(findingRows.unknownLogStart, 'mayLoseRecords', false);
      replaceGetter(PartitionLog.prototype, 'isStartGuessed', () => () => false);
    },
  },
  'isolated-broker-is-ready': {
    breaks: 'a broker that hears from nobody stays ready',
    plant: () => replaceMethod(BrokerStatus.prototype, 'explainIsolation', () => () => undefined),
  },
  'leader-without-lease': {
    breaks: 'an isolated leader keeps naming itself as the leader',
    plant: () => replaceGetter(Partition.prototype, 'hasLostLease', () => () => false),
  },
  'unreachable-leader-stays': {
    breaks: 'a leader that its followers cannot reach shrinks the ISR to itself',
    plant() {
      replaceMethod(
        Leader.prototype,
        'proposeShrinkage',
        (propose) =>
          function (this: Leader, ...args: unknown[]): IsrProposal | undefined {
            // A follower that has just fetched is not silent.
            const { followers } = this;
            for (const each of followers) Object.defineProperty(each, 'lastContactAt', { configurable: true, value: args[1] });
            const proposal = propose.apply(this, args);
            for (const each of followers) Reflect.deleteProperty(each, 'lastContactAt');
            return proposal;
          },
      );
    },
  },
  'timeout-of-total-time': {
    breaks: 'the whole response to a fetch of a follower must arrive within 2.5 s',
    plant() {
      replaceGetter(FrameSplitter.prototype, 'hasPartialFrame', () => () => false);
      replaceMethod(
        BrokerClient.prototype,
        'send',
        (send) =>
          function (this: BrokerClient, to: unknown, api: unknown, request: unknown, options?: { channel?: string }) {
            return send.call(this, to, api, request, options?.channel === 'replica' ? { ...options, timeoutMs: 2500 } : options);
          },
      );
    },
  },
  'removed-voter-returns': {
    breaks: 'the metadata does not say that an operator has removed a voter',
    plant() {
      const rafts = new Map<number, Raft>();
      replaceMethod(Raft, 'open', (open) => async (options: unknown) => {
        const raft: Raft = await open.call(Raft, options);
        rafts.set(raft.nodeId, raft);
        return raft;
      });
      replaceMethod(VoterKeeper.prototype, 'removeByHand', () => (request: Parameters<Raft['removeRaftVoter']>[0]) => {
        const { leaderId } = rafts.get(request.voterId)!.leader;
        return rafts.get(leaderId)!.removeRaftVoter(request);
      });
    },
  },
};
