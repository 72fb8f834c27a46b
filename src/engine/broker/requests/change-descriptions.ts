import { hash } from 'node:crypto';
import { brokerLoggerCode, type MetadataImage, toConfigResource } from '#metadata';
import {
  type Api,
  aclOperationCodes,
  aclPatternTypeCodes,
  aclPermissionCodes,
  aclResourceTypeCodes,
  type ErrorName,
  namesOfCodes,
  type RequestOf,
  type ResponseInput,
} from '#protocol';
import { addRaftVoter } from '#protocol/apis/add-raft-voter.ts';
import { alterClientQuotas } from '#protocol/apis/alter-client-quotas.ts';
import { alterConfigs } from '#protocol/apis/alter-configs.ts';
import { alterPartitionReassignments } from '#protocol/apis/alter-partition-reassignments.ts';
import { alterShareGroupOffsets } from '#protocol/apis/alter-share-group-offsets.ts';
import { alterUserScramCredentials } from '#protocol/apis/alter-user-scram-credentials.ts';
import { brokerRegistration } from '#protocol/apis/broker-registration.ts';
import { createAcls } from '#protocol/apis/create-acls.ts';
import { createPartitions } from '#protocol/apis/create-partitions.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteAcls } from '#protocol/apis/delete-acls.ts';
import { deleteGroups } from '#protocol/apis/delete-groups.ts';
import { deleteRecords } from '#protocol/apis/delete-records.ts';
import { deleteShareGroupOffsets } from '#protocol/apis/delete-share-group-offsets.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { electLeaders } from '#protocol/apis/elect-leaders.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import type { OffsetCommitRequest, OffsetCommitResponseInput } from '#protocol/apis/offset-commit.ts';
import { offsetDelete } from '#protocol/apis/offset-delete.ts';
import { removeRaftVoter } from '#protocol/apis/remove-raft-voter.ts';
import { unregisterBroker } from '#protocol/apis/unregister-broker.ts';
import { unregisterController } from '#protocol/apis/unregister-controller.ts';
import { updateFeatures } from '#protocol/apis/update-features.ts';
import { writeTxnMarkers } from '#protocol/apis/write-txn-markers.ts';
import { alterClusterGoals } from '#protocol/extensions/cluster-goals.ts';
import { giveUpRange } from '#protocol/extensions/damaged-ranges.ts';
import { electDesignatedLeaders, salvageReplica } from '#protocol/extensions/offline-partitions.ts';
import { restoreRecords } from '#protocol/extensions/restore-records.ts';
import { describeOffsets } from '#storage';
import { shortText } from '#util';
import type { Caller } from './caller.ts';

/** Maximum length of a name. A longer name is truncated, and its hash is appended. */
const maxNameLength = 1_000;
/** Maximum length of a name that the audit text repeats for each partition or config. A topic name has at most 249 characters. */
const maxRepeatedNameLength = 250;
/** Operations in IncrementalAlterConfigs requests, by their code. */
const configOperations = ['set', 'delete', 'append to', 'subtract from'];

/** The part of a response with the result of a change. */
interface Outcome {
  readonly errorCode?: ErrorName | undefined;
}

/** A change that a client has requested. */
interface Change {
  readonly outcome: Outcome;
  /** Returns the text for the audit log. The text omits config values and credentials, because these can be secret. */
  readonly describe: () => string;
}

/** The changes of a request. A generator can yield undefined to let the scheduler pause it. */
export type Changes = Iterable<Change | undefined>;

type Describe<A extends Api> = (request: RequestOf<A>, response: ResponseInput<A>, image: MetadataImage, caller: Caller) => Changes;

const operationOf = namesOfCodes(aclOperationCodes);
const permissionOf = namesOfCodes(aclPermissionCodes);
const patternTypeOf = namesOfCodes(aclPatternTypeCodes);
const resourceTypeOf = namesOfCodes(aclResourceTypeCodes);

/**
 * For each API that changes the cluster, a function that lists a request's changes, by API key. A test checks that every other API is
 * explicitly exempt from the audit.
 */
export const changesByApi: ReadonlyMap<number, Describe<Api>> = new Map([
  entry(createAcls, ({ creations }, response) =>
    creations.map((acl, index) => ({
      outcome: response.results?.[index] ?? (response as Outcome),
      describe: () => describeAcl({ ...acl, patternType: acl.resourcePatternType }),
    })),
  ),
  entry(deleteAcls, ({ filters }, response) =>
    filters.flatMap(({ principalFilter, resourceNameFilter }, index): Change[] => {
      const result = response.filterResults?.[index];
      const outcome: Outcome = result ?? (response as Outcome);
      if (outcome.errorCode === 'NONE')
        return result!.matchingAcls.map((acl) => ({ outcome: acl, describe: () => `delete ACL ${describeAcl(acl)}` }));
      const describe = () =>
        `delete ACLs of ${cut(principalFilter ?? 'every principal')} on ${cut(resourceNameFilter ?? 'every resource')}`;
      return [{ outcome, describe }];
    }),
  ),
  entry(alterUserScramCredentials, ({ deletions, upsertions }, response, image) => {
    const outcomeOf = outcomes(response, response.results, ({ user }) => user);
    // Log which mechanisms the user still has. If both SCRAM mechanisms share a password, changing one mechanism removes the other
    // mechanism.
    const remaining = (name: string) => [...(image.scramCredentials.of(name)?.keys() ?? [])].join(' and ') || 'none';
    const changes = (verb: string, users: readonly { name: string; mechanism: number }[]) =>
      users.map(({ name, mechanism }) => ({
        outcome: outcomeOf(name),
        describe: () =>
          `${verb} the credentials of ${cut(name)} (SCRAM-SHA-${mechanism === 1 ? 256 : 512}); the user now has ${remaining(name)}`,
      }));
    return [...changes('delete', deletions), ...changes('set', upsertions)];
  }),
  entry(alterClientQuotas, ({ entries }, response) => {
    const nameOf = ({ entity }: { readonly entity: readonly { readonly entityType: string; readonly entityName?: string | null }[] }) =>
      entity
        .map(({ entityType, entityName }) => `${entityType} ${entityName ?? '(default)'}`)
        .sort()
        .join(', ');
    const outcomeOf = outcomes(response, response.entries, nameOf);
    return entries.map((each) => ({
      outcome: outcomeOf(nameOf(each)),
      describe: () =>
        `quotas of ${cut(nameOf(each))}: ${cut(each.ops.map(({ key, value, remove }) => (remove ? `remove ${key}` : `${key}=${value}`)).join(', '))}`,
    }));
  }),
  entry(alterConfigs, ({ resources }, response) => configChanges('replace', resources, response)),
  entry(incrementalAlterConfigs, ({ resources }, response) => configChanges('change', resources, response)),
  entry(createTopics, ({ topics }, response) => {
    const outcomeOf = outcomes(response, response.topics, ({ name }) => name);
    return topics.map(({ name, configs }) => ({
      outcome: outcomeOf(name),
      describe: () =>
        `create topic ${cut(name)}${configs.length > 0 ? ` with ${configs.map((each) => cutShort(each.name)).join(', ')}` : ''}`,
    }));
  }),
  entry(createPartitions, ({ topics }, response) => {
    const outcomeOf = outcomes(response, response.results, ({ name }) => name);
    return topics.map(({ name, count }) => ({
      outcome: outcomeOf(name),
      describe: () => `grow topic ${cut(name)} to ${count} partitions`,
    }));
  }),
  // Take the topic names from the response, because the request may identify topics only by id.
  entry(deleteTopics, (_, { responses = [] }) =>
    responses.map((row) => ({ outcome: row, describe: () => `delete topic ${cut(row.name ?? row.topicId ?? '')}` })),
  ),
  entry(deleteRecords, ({ topics }, response) =>
    partitionChanges(topics, response, response.topics, (partition, { offset }) =>
      offset === -1n ? `delete all records of ${partition}` : `delete the records of ${partition} before offset ${offset}`,
    ),
  ),
  entry(alterPartitionReassignments, ({ topics }, response) =>
    partitionChanges(topics, response, response.responses, (partition, { replicas }) =>
      replicas === null ? `cancel the reassignment of ${partition}` : `reassign ${partition} to the brokers ${cut(replicas.join(','))}`,
    ),
  ),
  entry(electLeaders, ({ electionType }, response) => {
    const elect = `elect ${electionType === 0 ? 'the preferred' : 'an unclean'} leader`;
    if (hasFailed(response)) return [{ outcome: response, describe: () => elect }];
    return response.replicaElectionResults.flatMap(({ topic, partitionResult }) =>
      partitionResult
        .filter(({ errorCode }) => errorCode !== 'ELECTION_NOT_NEEDED')
        .map((row) => ({ outcome: row, describe: () => `${elect} of ${cutShort(topic)}-${row.partitionId}` })),
    );
  }),
  entry(electDesignatedLeaders, ({ partitions }, response, image) =>
    partitions.map((designation, index) => ({
      outcome: response.partitions?.[index] ?? response,
      describe: () => `elect broker ${designation.leaderId} as the unclean leader of ${partitionName(designation, image)}`,
    })),
  ),
  entry(alterClusterGoals, ({ cancel, retire, allowFewerReplicas, balance, replicationFactors }, response) =>
    [
      ...retire.map((id) => `retire broker ${id}${allowFewerReplicas ? ', with fewer replicas if necessary' : ''}`),
      ...(balance ? ['balance the cluster'] : []),
      ...replicationFactors.map(({ topic, replicationFactor }) => `change the replication factor of ${cut(topic)} to ${replicationFactor}`),
    ].map((goal) => ({ outcome: response, describe: () => (cancel ? `cancel the goal to ${goal}` : goal) })),
  ),
  entry(salvageReplica, (request, response, image) => [
    { outcome: response, describe: () => `salvage the corrupt log of ${partitionName(request, image)}` },
  ]),
  entry(giveUpRange, (request, response, image) => {
    const describe = () => `give up ${describeOffsets(request)} of ${partitionName(request, image)}`;
    return [{ outcome: response, describe }];
  }),
  entry(restoreRecords, (request, response, image) => {
    const describe = () => `restore ${request.records!.length} bytes of records in ${partitionName(request, image)}`;
    return request.records === null ? [] : [{ outcome: response, describe }];
  }),
  entry(deleteGroups, ({ groupsNames }, response) => {
    const outcomeOf = outcomes(response, response.results, ({ groupId }) => groupId);
    return groupsNames.map((name) => ({ outcome: outcomeOf(name), describe: () => `delete group ${cut(name)}` }));
  }),
  entry(offsetDelete, ({ groupId, topics }, response) => {
    const group = cutShort(groupId);
    return partitionChanges(topics, response, response.topics, (partition) => `delete the offset of group ${group} for ${partition}`);
  }),
  entry(alterShareGroupOffsets, ({ groupId, topics }, response) => {
    const group = cutShort(groupId);
    const named = <T extends { readonly topicName: string }>(topic: T) => ({ ...topic, name: topic.topicName });
    return partitionChanges(
      topics.map(named),
      response,
      response.responses?.map(named),
      (partition, { startOffset }) => `reset the offset of share group ${group} for ${partition} to ${startOffset}`,
    );
  }),
  entry(deleteShareGroupOffsets, ({ groupId, topics }, response) => {
    const group = cutShort(groupId);
    const outcomeOf = outcomes(response, response.responses, ({ topicName }) => topicName);
    return topics.map(({ topicName }) => ({
      outcome: outcomeOf(topicName),
      describe: () => `delete the offsets of share group ${group} for ${cut(topicName)}`,
    }));
  }),
  // Audit WriteTxnMarkers only if it comes from an admin, who uses it to abort a hanging transaction. Brokers send this request to end
  // every transaction.
  entry(writeTxnMarkers, function* ({ markers }, response, _image, caller) {
    if (caller.brokerId !== undefined) return;
    for (const [index, { producerId, transactionResult, topics }] of markers.entries())
      yield* partitionChanges(
        topics.map(({ name, partitionIndexes }) => ({ name, partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex })) })),
        response,
        response.markers[index]?.topics,
        (partition) => `${transactionResult ? 'commit' : 'abort'} the transaction of producer ${producerId} in ${partition}`,
      );
  }),
  entry(updateFeatures, ({ featureUpdates }, response) => {
    const outcomeOf = outcomes(response, response.results, ({ feature }) => feature);
    return featureUpdates.map(({ feature, maxVersionLevel }) => ({
      outcome: outcomeOf(feature),
      describe: () => `set feature ${cut(feature)} to level ${maxVersionLevel}`,
    }));
  }),
  entry(addRaftVoter, ({ voterId }, outcome) => [{ outcome, describe: () => `add voter ${voterId}` }]),
  entry(removeRaftVoter, ({ voterId }, outcome) => [{ outcome, describe: () => `remove voter ${voterId}` }]),
  entry(unregisterBroker, ({ brokerId }, outcome) => [{ outcome, describe: () => `unregister broker ${brokerId}` }]),
  entry(unregisterController, ({ controllerId }, outcome) => [{ outcome, describe: () => `unregister controller ${controllerId}` }]),
  // Do not audit NOT_CONTROLLER, because a broker repeats this request until it finds the controller.
  entry(brokerRegistration, ({ brokerId, listeners }, outcome) => {
    const describe = () => `register broker ${brokerId} at ${cut(listeners.map(({ host, port }) => `${host}:${port}`).join(', '))}`;
    return outcome.errorCode === 'NOT_CONTROLLER' ? [] : [{ outcome, describe }];
  }),
]);

/**
 * The changes of an OffsetCommit request that resets offsets. Only the group coordinator can distinguish a reset from a consumer's commit.
 */
export function offsetResets(
  { groupId, topics }: OffsetCommitRequest,
  results: OffsetCommitResponseInput['topics'],
  image: MetadataImage,
): Changes {
  const group = cutShort(groupId);
  const named = <T extends { readonly name?: string; readonly topicId?: string }>(topic: T) => ({
    ...topic,
    name: topic.name || (image.topics.byId(topic.topicId!)?.name ?? topic.topicId!),
  });
  return partitionChanges(
    topics.map(named),
    {},
    results.map(named),
    (partition, { committedOffset }) => `reset the offset of group ${group} for ${partition} to ${committedOffset}`,
  );
}

function entry<A extends Api>(api: A, describe: Describe<A>): [number, Describe<Api>] {
  return [api.key, describe as unknown as Describe<Api>];
}

function partitionName({ topicId, partition }: { readonly topicId: string; readonly partition: number }, image: MetadataImage): string {
  return `${image.topics.byId(topicId)?.name ?? topicId}-${partition}`;
}

function hasFailed({ errorCode = 'NONE' }: Outcome): boolean {
  return errorCode !== 'NONE';
}

/**
 * Returns a function that finds the outcome of a requested item by its key. If the response has no entry for the item, the top-level
 * outcome of the response applies.
 */
function outcomes<Row extends Outcome>(response: object, rows: readonly Row[] | undefined, keyOf: (row: Row) => string) {
  const byKey = new Map<string, Outcome>();
  for (const row of rows ?? []) addOutcome(byKey, cut(keyOf(row)), row);
  return (key: string): Outcome => byKey.get(cut(key)) ?? response;
}

/**
 * Stores the outcome of an item. If the response has several entries for the same key, a success overrides a failure. Otherwise, a client
 * could hide a change by adding an invalid duplicate to its request.
 */
function addOutcome(byKey: Map<string, Outcome>, key: string, row: Outcome): void {
  if (!byKey.has(key) || !hasFailed(row)) byKey.set(key, row);
}

interface TopicWith<Partition> {
  readonly name: string;
  readonly partitions: readonly (Partition & { readonly partitionIndex: number })[];
}

function* partitionChanges<Partition>(
  topics: readonly TopicWith<Partition>[],
  response: object,
  results: readonly TopicWith<Outcome>[] | undefined,
  describe: (name: string, partition: Partition) => string,
): Changes {
  const byName = new Map<string, Outcome>();
  for (const [name, row] of namePartitions(results ?? [])) {
    addOutcome(byName, name, row);
    yield;
  }
  for (const [name, partition] of namePartitions(topics))
    yield { outcome: byName.get(name) ?? response, describe: () => describe(name, partition) };
}

function* namePartitions<Partition>(topics: readonly TopicWith<Partition>[]): Iterable<[string, Partition]> {
  for (const { name, partitions } of topics) {
    const topic = cutShort(name);
    for (const partition of partitions) yield [`${topic}-${partition.partitionIndex}`, partition];
  }
}

interface ConfigResource {
  readonly resourceType: number;
  readonly resourceName: string;
}

interface ChangedConfig {
  readonly name: string;
  readonly value: string | null;
  readonly configOperation?: number;
}

function configChanges(
  verb: string,
  resources: readonly (ConfigResource & { readonly configs: readonly ChangedConfig[] })[],
  response: { readonly responses?: readonly (ConfigResource & Outcome)[] },
): Change[] {
  const nameOf = ({ resourceType, resourceName }: ConfigResource) => {
    const type = resourceType === brokerLoggerCode ? 'the loggers of broker' : (toConfigResource(resourceType) ?? `type ${resourceType}`);
    return type === 'broker' && resourceName === '' ? 'all brokers' : `${type} ${resourceName}`;
  };
  const outcomeOf = outcomes(response, response.responses, nameOf);
  return resources.map((resource) => {
    const describeConfig = ({ name, value, configOperation = 0 }: ChangedConfig) => {
      const level = resource.resourceType === brokerLoggerCode && value !== null ? `=${cutShort(value)}` : '';
      return `${configOperations[configOperation] ?? 'change'} ${cutShort(name)}${level}`;
    };
    return {
      outcome: outcomeOf(nameOf(resource)),
      describe: () => `${verb} the configs of ${cut(nameOf(resource))}: ${resource.configs.map(describeConfig).join(', ')}`,
    };
  });
}

function describeAcl(acl: {
  readonly permissionType: number;
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly patternType?: number;
  readonly resourceType: number;
  readonly resourceName: string;
}): string {
  const resource = `${patternTypeOf(acl.patternType ?? aclPatternTypeCodes.literal)} ${resourceTypeOf(acl.resourceType)} ${cut(acl.resourceName)}`;
  return `${permissionOf(acl.permissionType)} ${cut(acl.principal)} from ${cut(acl.host)}: ${operationOf(acl.operation)} on ${resource}`;
}

/** Describes the abort of an ongoing transaction by InitProducerId, for the audit log. Other InitProducerId requests are not audited. */
export function abortByFencing(transactionalId: string): Changes {
  return [{ outcome: {}, describe: () => `abort the transaction of ${cut(transactionalId)} and fence its producer` }];
}

function cut(name: string, maxLength = maxNameLength): string {
  return name.length <= maxLength ? name : `${shortText(name, maxLength)} (SHA-256 ${hash('sha256', name)})`;
}

function cutShort(name: string): string {
  return cut(name, maxRepeatedNameLength);
}
