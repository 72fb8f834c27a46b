import { isInternalTopic } from '#metadata';
import { KafkaError } from '#protocol';
import { isSameList } from '#text';
import { IdSet } from '#util';
import type { ModernGroupDraft } from '../modern/draft.ts';
import type { ConsumerGroupRecord } from '../records.ts';
import type { ConsumerGroup } from './consumer-group.ts';

/**
 * Minimum interval between evaluations of a group's regular expressions. The partitions of a new matching topic may stay unassigned for
 * this long.
 */
const refreshIntervalMs = 10_000;

/** The part of ConsumerGroupDraft that is needed to evaluate regular expressions. */
interface RegexDraft extends ModernGroupDraft<ConsumerGroup, ConsumerGroupRecord> {
  readonly mayDescribe: ((topic: string) => boolean) | undefined;
  saveRegexEvaluationTime(): void;
}

/** Evaluates all subscribed regular expressions again if topics were created or deleted, or if ACLs have changed. */
export function reevaluateRegexes(draft: RegexDraft): void {
  const { group, builder } = draft;
  const { topics, acls } = builder.services;
  const { lastRegexEvaluation: resolved } = group;
  if (draft.mayDescribe === undefined || group.topicsByRegex.size === 0) return;
  if (resolved?.topics === topics && resolved.acls === acls) return;
  if (resolved !== undefined && builder.now.monotonic - resolved.at < refreshIntervalMs) return;
  const isComplete = [...group.topicsByRegex.keys()].map((regex) => updateMatchingTopics(draft, regex)).every(Boolean);
  if (isComplete) draft.saveRegexEvaluationTime();
}

/**
 * Evaluates a regular expression to which no member has subscribed before, and stores the matching topics.
 * @throws KafkaError INVALID_REGULAR_EXPRESSION; COORDINATOR_LOAD_IN_PROGRESS while the search for topics is still running, so that the
 * member retries
 */
export function evaluateRegex(draft: RegexDraft, regularExpression: string): void {
  if (!updateMatchingTopics(draft, regularExpression))
    throw new KafkaError('COORDINATOR_LOAD_IN_PROGRESS', `the coordinator is still searching for topics that match ${regularExpression}`);
}

/**
 * Finds the topics that match a regular expression and that the member may describe. Stores the list if it has changed. Returns false if
 * the search is not finished yet.
 */
function updateMatchingTopics(draft: RegexDraft, regularExpression: string): boolean {
  const { group, builder, groupId, mayDescribe } = draft;
  const matching = builder.services
    .matchTopics(regularExpression)
    ?.filter((name) => !isInternalTopic(name) && mayDescribe?.(name) !== false);
  if (matching === undefined) return false;
  const known = group.topicsByRegex.get(regularExpression);
  if (known !== undefined && isSameList(known, matching)) return true;
  draft.writeRecords({
    kind: 'regex',
    key: { groupId, regularExpression },
    value: { topics: matching, version: builder.services.metadataVersion, timestamp: BigInt(builder.now.wall) },
  });
  return true;
}

/** Deletes regular expressions to which no member subscribes. */
export function deleteUnusedRegexes(draft: RegexDraft): void {
  if (draft.group.topicsByRegex.size === 0) return;
  const used = new IdSet(Array.from(draft.group.subscriptions, ({ subscribedTopicRegex }) => subscribedTopicRegex));
  for (const regularExpression of [...draft.group.topicsByRegex.keys()]) {
    if (!used.has(regularExpression))
      draft.writeRecords({ kind: 'regex', key: { groupId: draft.groupId, regularExpression }, value: null });
  }
}
