import { GroupCoordinator } from '#coordinators';
import { KafkaError } from '#protocol';
import { ClassicGroup } from '../../src/engine/coordinators/group/classic/classic-group.ts';
import { ConsumerGroup } from '../../src/engine/coordinators/group/consumer/consumer-group.ts';
import { GroupOffsetStore } from '../../src/engine/coordinators/group/offsets.ts';
import { GroupTimers } from '../../src/engine/coordinators/group/timers.ts';
import { type Mutant, replaceGetter, replaceMethod } from './mutant.ts';

interface RecordPosition {
  readonly offset: bigint;
}

export const groupMutants: Readonly<Record<string, Mutant>> = {
  'commits-of-any-generation': {
    breaks: 'the coordinator accepts offset commits from non-members and from any generation or epoch',
    plant() {
      for (const group of [ClassicGroup, ConsumerGroup]) replaceMethod(group.prototype, 'checkCommit', () => () => {});
    },
  },
  'commits-in-the-latest-epoch-only': {
    breaks: 'a consumer group member cannot commit offsets while a heartbeat response with a new member epoch is on its way (KIP-1251)',
    plant() {
      replaceMethod(
        ConsumerGroup.prototype,
        'checkCommit',
        (checkCommit) =>
          function (this: ConsumerGroup, committer: { memberId: string; generationIdOrMemberEpoch: number }, ...rest: unknown[]) {
            checkCommit.call(this, committer, ...rest);
            const { memberEpoch = -1 } = this.members.get(committer.memberId) ?? {};
            if (committer.generationIdOrMemberEpoch < memberEpoch) throw new KafkaError('STALE_MEMBER_EPOCH');
          },
      );
    },
  },
  'owned-partitions-are-free': {
    breaks: 'a partition is assigned to its new owner before the previous owner has revoked it',
    plant() {
      replaceMethod(ConsumerGroup.prototype, 'ownerOf', () => () => undefined);
    },
  },
  'rebalance-waits-for-nobody': {
    breaks: 'a generation starts as soon as the first member joins',
    plant() {
      replaceGetter(ClassicGroup.prototype, 'hasEveryMemberJoined', () => () => true);
    },
  },
  'static-members-twice': {
    breaks: 'a restarted static member does not fence its previous incarnation',
    plant() {
      const previousMember = new Map<string, string>();
      replaceMethod(
        ClassicGroup.prototype,
        'replaceStaticMember',
        (replace) =>
          function (this: ClassicGroup, member: { memberId: string }, ...rest: unknown[]) {
            const replacement = replace.call(this, member, ...rest);
            previousMember.set(member.memberId, replacement.memberId);
            return replacement;
          },
      );
      replaceMethod(
        ClassicGroup.prototype,
        'member',
        (member) =>
          function (this: ClassicGroup, memberId: string, groupInstanceId: string | null) {
            let present = memberId;
            while (previousMember.has(present)) present = previousMember.get(present)!;
            return member.call(this, present, groupInstanceId);
          },
      );
    },
  },
  'sessions-end-early': {
    breaks: 'a member is removed from its group before its session expires',
    plant() {
      replaceMethod(
        GroupTimers.prototype,
        'set',
        (set) =>
          function (this: GroupTimers, name: string, at: number, action: unknown) {
            return set.call(this, name, name.includes('session ') ? at - 1100 : at, action);
          },
      );
    },
  },
  'sessions-never-end': {
    breaks: 'a crashed member stays in its group, because its session never expires',
    plant() {
      replaceMethod(
        GroupTimers.prototype,
        'set',
        (set) =>
          function (this: GroupTimers, name: string, at: number, action: unknown) {
            return set.call(this, name, name.includes('session ') ? at + 1e9 : at, action);
          },
      );
    },
  },
  'older-commits-win': {
    breaks: 'a coordinator that replays its log ignores some newer commits of an offset',
    plant() {
      replaceMethod(
        GroupOffsetStore.prototype,
        'replay',
        (replay) =>
          function (
            this: GroupOffsetStore,
            record: { key: { group: string; topic: string; partition: number }; value: unknown },
            partitionKey: RecordPosition,
          ) {
            const { group, topic, partition } = record.key;
            if (record.value !== null && partitionKey.offset % 3n === 0n && this.get(group, topic, partition) !== undefined) return;
            replay.call(this, record, partitionKey);
          },
      );
    },
  },
  'groups-with-members-are-deleted': {
    breaks: 'a group with members can be deleted, with all its committed offsets',
    plant() {
      let isBeingDeleted = false;
      replaceMethod(
        GroupCoordinator.prototype,
        'deleteGroup',
        (deleteGroup) =>
          function (this: GroupCoordinator, ...args: unknown[]) {
            isBeingDeleted = true;
            try {
              return deleteGroup.apply(this, args);
            } finally {
              isBeingDeleted = false;
            }
          },
      );
      for (const group of [ClassicGroup, ConsumerGroup])
        replaceGetter(
          group.prototype,
          'isEmpty',
          (isEmpty) =>
            function (this: object) {
              return isBeingDeleted || isEmpty.call(this);
            },
        );
    },
  },
  'offsets-of-live-groups-expire': {
    breaks: 'committed offsets of partitions that active members read expire (KAFKA-13636)',
    plant() {
      for (const group of [ClassicGroup, ConsumerGroup]) replaceMethod(group.prototype, 'mayConsume', () => () => false);
    },
  },
};
