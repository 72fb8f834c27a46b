import type { CommittedTopic, TopicToCommit } from '#coordinators';
import type { MetadataImage, TopicImage } from '#metadata';
import { asKafkaError, type ErrorName } from '#protocol';
import { type OffsetCommitRequest, type OffsetCommitResponseInput, offsetCommit } from '#protocol/apis/offset-commit.ts';
import { auditChanges } from '../../requests/audited-changes.ts';
import type { Caller } from '../../requests/caller.ts';
import { offsetResets } from '../../requests/change-descriptions.ts';
import { handler } from '../../requests/handler.ts';
import { resolveTopic } from '../topics/topics.ts';
import type { GroupDependencies } from './dependencies.ts';

type RequestedTopic = Pick<OffsetCommitRequest['topics'][number], 'name' | 'topicId' | 'partitions'>;
type TopicResponse = OffsetCommitResponseInput['topics'][number];

/** OffsetCommit: commits the offsets of a consumer group. */
export const handleOffsetCommit = handler(
  offsetCommit,
  {
    versions: '2-10',
    access: 'per resource',
    cannotPause: true,
    mirrorsRequest: true,
    failed: (request, error) => ({
      throttleTimeMs: 0,
      topics: request.topics.map((topic) => topicErrorResponse(topic, convertCommitError(error.errorName))),
    }),
  },
  async (request, context, dependencies: GroupDependencies) => {
    const { apiVersion, caller } = context;
    const { audit, clock, image, log } = dependencies;
    const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch, retentionTimeMs: retentionMs } = request;
    const committer = { memberId, groupInstanceId, generationIdOrMemberEpoch };
    caller.authorize('read', { group: groupId });
    if (groupId === '') log.warn({ remote: caller.remote }, 'a client commits offsets with an empty group id; set group.id');
    let isReset = false;
    let topics: TopicResponse[] | undefined;
    try {
      topics = await commitExistingPartitions(request.topics, apiVersion >= 10, caller, image(), (existing) =>
        dependencies.groups.run('read', groupId, caller, (groups, scope) => {
          isReset = groups.offsets.isReset(groupId, committer, existing);
          return groups.offsets.commit(groupId, committer, existing, { retentionMs }, scope);
        }),
      );
      return { throttleTimeMs: 0, topics };
    } catch (error) {
      topics = request.topics.map((topic) => topicErrorResponse(topic, asKafkaError(error).errorName));
      throw error;
    } finally {
      if (isReset) await clock.scheduler.run(auditChanges(offsetCommit, offsetResets(request, topics!, image()), caller, audit));
    }
  },
);

/**
 * Commits offsets for partitions that exist, and returns an error for each missing partition.
 * @param byId whether this request version identifies topics by id
 */
export async function commitExistingPartitions(
  requested: readonly RequestedTopic[],
  byId: boolean,
  caller: Caller,
  image: MetadataImage,
  commit: (topics: TopicToCommit[]) => Promise<readonly CommittedTopic[]>,
): Promise<TopicResponse[]> {
  const toCommit: TopicToCommit[] = [];
  const topics = requested.map(({ name, topicId, partitions }) => {
    const found = find({ name, topicId, byId }, caller, image);
    const existing = partitions.filter(({ partitionIndex }) => partitionExists(found, partitionIndex));
    if (typeof found !== 'string' && existing.length > 0) toCommit.push({ name: found.name, topicId: found.id, partitions: existing });
    return { name, topicId, partitions, found, existing };
  });
  const committed = toCommit.length === 0 ? [] : await commit(toCommit);
  let next = 0;
  return topics.map(({ name, topicId, partitions, found, existing }) => {
    const results = existing.length === 0 ? [] : committed[next++]!.partitions;
    if (existing.length === partitions.length) return { name, topicId, partitions: results };
    const errors = new Map(results.map(({ partitionIndex, errorCode }) => [partitionIndex, errorCode]));
    const missing = typeof found === 'string' ? found : 'UNKNOWN_TOPIC_OR_PARTITION';
    const errorOf = (partitionIndex: number) => errors.get(partitionIndex) ?? missing;
    return { name, topicId, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: errorOf(partitionIndex) })) };
  });
}

function find(topic: Parameters<typeof resolveTopic>[1], caller: Caller, image: MetadataImage): TopicImage | ErrorName {
  try {
    return resolveTopic('read', topic, caller, image);
  } catch (error) {
    return asKafkaError(error).errorName;
  }
}

function partitionExists(found: TopicImage | ErrorName, partition: number): boolean {
  return typeof found !== 'string' && found.partitions[partition] !== undefined;
}

/**
 * Converts UNKNOWN_SERVER_ERROR to INVALID_COMMIT_OFFSET_SIZE, as in Kafka. The group coordinator returns UNKNOWN_SERVER_ERROR if the
 * offset records are too large for __consumer_offsets.
 */
function convertCommitError(error: ErrorName): ErrorName {
  return error === 'UNKNOWN_SERVER_ERROR' ? 'INVALID_COMMIT_OFFSET_SIZE' : error;
}

export function topicErrorResponse({ name, topicId, partitions }: RequestedTopic, errorCode: ErrorName): TopicResponse {
  return { name, topicId, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })) };
}
