import { getOrInsert, IdMap } from '#util';
import { type Assignor, type AssignorMember, compareByInstanceAndMemberId } from './assignor.ts';

/**
 * Range assignor: assigns a contiguous range of each topic's partitions to every member. If two topics have the same number of partitions,
 * a member gets the same partition numbers of both. Records with equal keys then go to the same member.
 */
export const rangeAssignor: Assignor = {
  name: 'range',
  *assign(members, partitionsOf) {
    const assignments = new IdMap(members.map(({ memberId }) => [memberId, new Map<string, Set<number>>()]));
    const subscribersByTopic = new Map<string, AssignorMember[]>();
    for (const member of [...members].sort(compareByInstanceAndMemberId)) {
      for (const topicId of member.topicIds) {
        getOrInsert(subscribersByTopic, topicId, () => []).push(member);
        yield;
      }
    }
    for (const [topicId, subscribers] of subscribersByTopic) {
      const count = partitionsOf(topicId);
      const quota = Math.floor(count / subscribers.length);
      const extra = count % subscribers.length;
      let first = 0;
      for (const [index, { memberId }] of subscribers.entries()) {
        const length = quota + (index < extra ? 1 : 0);
        if (length > 0) assignments.get(memberId)!.set(topicId, new Set(Array.from({ length }, (_, i) => first + i)));
        first += length;
        yield;
      }
    }
    return assignments;
  },
};
