import type { Steps } from '#util';
import { type Assignment, emptyAssignment } from '../modern/assignment.ts';
import { ModernGroupDraft } from '../modern/draft.ts';
import type { ConsumerGroupRecord } from '../records.ts';
import type { Assignor } from './assignors/assignor.ts';
import { assignors, defaultAssignor } from './assignors/index.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import { targetAssignmentRecord } from './member-records.ts';
import { reevaluateRegexes } from './regexes.ts';
import { subscriptionKey } from './subscriptions.ts';

/** Collects the records that one request writes for a consumer group. */
export class ConsumerGroupDraft extends ModernGroupDraft<ConsumerGroup, ConsumerGroupRecord> {
  /** Whether the member may describe a topic. Undefined for requests that cannot change regular expressions. */
  mayDescribe: ((topic: string) => boolean) | undefined;

  saveRegexEvaluationTime(): void {
    const { topics, acls } = this.builder.services;
    this.original.lastRegexEvaluation = { topics, acls, at: this.builder.now.monotonic };
  }

  override bumpEpochIfTopicsChanged(): void {
    reevaluateRegexes(this);
    super.bumpEpochIfTopicsChanged();
  }

  protected get assignmentIntervalMs(): number {
    return this.builder.services.configOf(this.groupId).assignmentIntervalMs;
  }

  protected *subscribedTopics(): Generator<string> {
    for (const subscription of this.group.subscriptions) yield* this.group.subscribedTopicsOf(subscription);
  }

  protected groupEpochRecord(epoch: number, metadataHash: bigint): ConsumerGroupRecord {
    return { kind: 'consumer-group', key: { groupId: this.groupId }, value: { epoch, metadataHash } };
  }

  protected targetEpochRecord(assignmentEpoch: number, assignmentTimestamp: bigint): ConsumerGroupRecord {
    return { kind: 'target', key: { groupId: this.groupId }, value: { assignmentEpoch, assignmentTimestamp } };
  }

  protected get partitionCount(): number {
    const { topics } = this.builder.services;
    let count = 0;
    for (const name of new Set(this.subscribedTopics())) count += topics.byName(name)?.partitions.length ?? 0;
    return count;
  }

  computeTargets(): Steps<Map<string, Assignment>> {
    const { group } = this;
    const { topics } = this.builder.services;
    const topicIds = new Map<string, ReadonlySet<string>>();
    for (const subscription of group.subscriptions) {
      const ids = group.subscribedTopicsOf(subscription).flatMap((name) => topics.byName(name)?.id ?? []);
      topicIds.set(subscriptionKey(subscription), new Set(ids));
    }
    const members = [...group.members.values()].map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      topicIds: topicIds.get(subscriptionKey(member))!,
      previousAssignment: group.targetAssignments.get(member.memberId) ?? emptyAssignment,
    }));
    return selectAssignor(group).assign(members, (topicId) => topics.byId(topicId)?.partitions.length ?? 0);
  }

  protected targetRecord(memberId: string, target: Assignment): ConsumerGroupRecord {
    return targetAssignmentRecord(this.groupId, memberId, target);
  }
}

/** Selects the server-side assignor that most members of the group request. The default assignor wins a tie. */
export function selectAssignor(group: ConsumerGroup): Assignor {
  const votes = new Map<string, number>();
  for (const { serverAssignor } of group.members.values())
    if (serverAssignor !== null) votes.set(serverAssignor, (votes.get(serverAssignor) ?? 0) + 1);
  const votesFor = ({ name }: Assignor) => votes.get(name) ?? 0;
  return assignors.reduce((best, assignor) => (votesFor(assignor) > votesFor(best) ? assignor : best), defaultAssignor);
}
