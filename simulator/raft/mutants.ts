import { RaftContext } from '#raft/context.ts';
import { EpochTrust } from '#raft/epoch-trust.ts';
import { Leader } from '#raft/leader.ts';
import { SimulatedLog } from '#raft/testing-log.ts';
import type { RaftEffect } from '#raft/types.ts';
import { VoteRequestCheck } from '#raft/vote-request-check.ts';
import { VoterChanges } from '#raft/voter-changes.ts';
import { findVoter, majorityOf } from '#raft/voters.ts';
import type { Mutation } from './simulated-node.ts';

/** A deliberate bug in the Raft code, or in the simulated disk below it, that the Raft simulation must detect. */
export interface RaftMutant {
  readonly breaks: string;
  plant?(): void;
  readonly mutation?: Mutation;
}

/** Deliberate Raft bugs, by name. `npm run campaign raft -- --mutants` must detect each of them. */
export const raftMutants: Readonly<Record<string, RaftMutant>> = {
  'vote-before-sync': {
    breaks: 'a replica responds to vote requests before its vote and epoch are on disk',
    plant() {
      const { takeEffects } = RaftContext.prototype;
      RaftContext.prototype.takeEffects = function () {
        const effects = takeEffects.call(this);
        const isVote = ({ type }: RaftEffect) => type === 'persistElection';
        return [...effects.filter((effect) => !isVote(effect)), ...effects.filter(isVote)];
      };
    },
  },
  'vote-twice': {
    breaks: 'a voter votes for several candidates in the same epoch',
    plant() {
      replaceGetter(VoteRequestCheck.prototype, 'canVoteForCandidate', () => true);
    },
  },
  'older-log-may-lead': {
    breaks: 'a voter votes for a candidate with a shorter log if the last records have the same epoch',
    plant() {
      replaceGetter(VoteRequestCheck.prototype, 'isLogUpToDate', function () {
        return this.request.lastEpoch >= this.context.log.lastEpoch;
      });
    },
  },
  'commit-older-epoch': {
    breaks: 'a leader commits records of older epochs before a record of its own epoch is on a majority',
    plant() {
      const { start } = Leader.prototype;
      Leader.prototype.start = function (granting) {
        start.call(this, granting);
        Object.assign(this, { epochStartOffset: -1n });
      };
    },
  },
  'respond-before-flush': {
    breaks: 'a replica reports records as flushed before they are on disk (KAFKA-10533)',
    mutation: { flushKeepsNothing: 'all' },
  },
  'observer-does-not-flush': {
    breaks: 'observers do not flush, so their records may not be on disk when they become voters (KAFKA-17332)',
    mutation: { flushKeepsNothing: 'observers' },
  },
  'removed-leader-counts': {
    breaks: 'a leader that was removed from the voters still counts its own log towards the majority (KAFKA-16530)',
    plant() {
      const { quorumSize } = RaftContext.prototype;
      RaftContext.prototype.quorumSize = function () {
        const isRemoved = this.current instanceof Leader && findVoter(this.voters.latest, this.self) === undefined;
        return quorumSize.call(this) - (isRemoved ? 1 : 0);
      };
    },
  },
  'two-changes-at-once': {
    breaks: 'a voter change starts before the previous voter change is committed',
    plant() {
      replaceGetter(VoterChanges.prototype, 'blockedReason', () => undefined);
    },
  },
  'replaced-in-one-change': {
    breaks: 'when the disk of a voter is replaced, a single voter change replaces the old directory id with the new one',
    plant() {
      VoterChanges.prototype.replace = function (_old, successor) {
        this.addVoter(successor);
      };
    },
  },
  'replaced-disk-observes': {
    breaks: 'a voter that restarts with an empty disk stays an observer',
    plant() {
      VoterChanges.prototype.replace = () => undefined;
    },
  },
  'majority-of-those-found': {
    breaks: 'the first leader is elected by a majority of the reachable brokers instead of the configured ones',
    plant() {
      RaftContext.prototype.quorumSize = function () {
        return majorityOf(this.electionVoters().length);
      };
    },
  },
  'forget-formation': {
    breaks: 'a broker that restarts while the cluster forms forgets the initial set of voters',
    mutation: { forgetFormation: true },
  },
  'snapshot-end-inclusive': {
    breaks: 'after a replica has loaded a snapshot, its log starts one offset too high',
    plant() {
      const { startAt } = SimulatedLog.prototype;
      SimulatedLog.prototype.startAt = function (snapshot) {
        startAt.call(this, snapshot);
        this.startOffset = snapshot.endOffset + 1n;
        this.flushedOffset = this.startOffset;
      };
    },
  },
  'old-response-accepted': {
    breaks: 'a follower accepts a late fetch response from a former leader',
    plant() {
      const { removeOutstandingRequest } = RaftContext.prototype;
      RaftContext.prototype.removeOutstandingRequest = function (requestId) {
        const outstanding = removeOutstandingRequest.call(this, requestId);
        return outstanding?.request.type === 'fetch' ? { ...outstanding, requester: this.current } : outstanding;
      };
    },
  },
  'fetch-without-epoch-check': {
    breaks: "a leader does not detect that a follower's log has diverged from its own (KIP-101, KIP-595)",
    plant() {
      SimulatedLog.prototype.endOffsetForEpoch = function (epoch) {
        return { epoch, endOffset: this.endOffset };
      };
    },
  },
  'corrupt-voter-votes': {
    breaks: 'a voter with a corrupt log still votes in elections',
    plant() {
      replaceGetter(VoteRequestCheck.prototype, 'canVote', () => true);
    },
  },
  'repair-ends-early': {
    breaks: 'a voter counts its corrupt log as repaired after the first fetch response, before it has all committed records',
    plant() {
      RaftContext.prototype.finishRepairIfComplete = function () {
        if (this.repairTarget === undefined) return;
        this.repairTarget = undefined;
        this.emit({ type: 'repaired' });
      };
    },
  },
  'unknown-voters-always-heard': {
    breaks: 'a node handles the election requests of non-voters like those of voters',
    plant() {
      EpochTrust.prototype.isFromKnownSender = () => true;
    },
  },
  'unknown-voters-never-heard': {
    breaks: 'a lagging node never votes for a new voter that it does not know yet (KIP-853)',
    plant() {
      const { admitRequest } = EpochTrust.prototype;
      EpochTrust.prototype.admitRequest = function (request) {
        return this.isFromKnownSender(request) ? admitRequest.call(this, request) : 'INCONSISTENT_VOTER_SET';
      };
    },
  },
  'any-response-counts': {
    breaks: 'a node enters the epoch in a response of a non-voter',
    plant() {
      EpochTrust.prototype.admitResponse = ({ epoch }) => epoch;
    },
  },
  'disk-by-broker-id': {
    breaks: 'a voter with a new, empty disk votes as if it still had the old disk, because directory ids are ignored',
    plant() {
      RaftContext.prototype.isThisReplica = function ({ id }) {
        return id === -1 || id === this.self.id;
      };
    },
  },
};

function replaceGetter<T>(prototype: T, name: keyof T, get: (this: T) => unknown): void {
  Object.defineProperty(prototype, name, { get });
}
