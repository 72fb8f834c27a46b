import { describe, expect, test } from 'vitest';
import type { Api } from '#protocol';
import { describeGroups } from '#protocol/apis/describe-groups.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';
import { ordersId, TestBroker } from '../testing.ts';

type Fields = Api['request']['fields'];

/** APIs and request lists that may contain an element twice, by the reason why this is safe. */
const allowed: Record<string, readonly string[]> = {
  'the handler or the controller rejects repeated elements': [
    'AlterClientQuotas',
    'AlterConfigs',
    'AlterPartitionReassignments',
    'AlterUserScramCredentials',
    'CreatePartitions',
    'CreateTopics',
    'DeleteTopics',
    'DescribeClientQuotas',
    'DescribeUserScramCredentials',
    'IncrementalAlterConfigs',
    'ListOffsets.topics.partitions',
    'UpdateFeatures',
  ],
  'the handler reads each partition once': ['Fetch'],
  'the work for an element is proportional to its size': [
    'AddRaftVoter',
    'AlterCertificates',
    'AlterReplicaLogDirs',
    'CreateAcls',
    'CreateDelegationToken',
    'DeleteAcls',
    'DescribeDelegationToken',
    'IssueCertificate',
    'JoinGroup',
    'LeaveGroup',
    'Produce',
    'SalvageReplica.damagedRanges',
    'ShareAcknowledge.topics.partitions.acknowledgementBatches',
    'ShareFetch.topics.partitions.acknowledgementBatches',
    'StreamsGroupHeartbeat',
    'StreamsGroupTopologyDescriptionUpdate',
    'SyncGroup',
  ],
  'only brokers send the request': [
    'AlterPartition',
    'AssignReplicasToDirs',
    'AwaitTopics',
    'BeginQuorumEpoch',
    'BrokerHeartbeat',
    'BrokerRegistration',
    'CompareClusters',
    'DeleteShareGroupState',
    'EndQuorumEpoch',
    'FetchSnapshot',
    'InitializeShareGroupState',
    'ReadShareGroupState',
    'ReadShareGroupStateSummary',
    'TakeBackupCut',
    'UpdateRaftVoter',
    'Vote',
    'WriteShareGroupState',
    'WriteTxnMarkers.markers',
  ],
};

/** Returns the paths of all lists in a request that keep repeated elements. */
function listsWithRepetitions(fields: Fields, path: string): string[] {
  return Object.entries(fields).flatMap(([name, field]) => {
    const own = `${path}.${name}`;
    const inner = field.element?.fields ?? field.fields;
    return [...(field.kind === 'array' && field.unique === undefined ? [own] : []), ...(inner ? listsWithRepetitions(inner, own) : [])];
  });
}

test('every list in a request drops repeated elements, except for the allowed lists', async () => {
  const broker = await TestBroker.start();
  const paths = broker.dispatcher.handlers.flatMap(({ api }) => listsWithRepetitions(api.request.fields, api.name));
  const exceptions = Object.values(allowed).flat();

  expect(paths.filter((path) => !exceptions.some((exception) => path === exception || path.startsWith(`${exception}.`)))).toEqual([]);
});

test('Metadata returns a topic only once if its id is repeated with different names', async () => {
  const broker = await TestBroker.start();

  const { topics } = await broker.send(metadata, 12, { topics: ['a', 'b', 'c'].map((name) => ({ name, topicId: ordersId })) });

  expect(topics).toHaveLength(1);
});

describe('Requests that contain the same group 1,000 times', () => {
  const groupIds = Array.from({ length: 1000 }, () => 'readers');

  test('OffsetFetch returns a repeated group only once', async () => {
    const broker = await TestBroker.start();

    const { groups } = await broker.send(offsetFetch, 9, { groups: groupIds.map((groupId) => ({ groupId, topics: null })) });

    expect(groups).toHaveLength(1);
  });

  test('DescribeGroups returns a repeated group only once', async () => {
    const broker = await TestBroker.start();

    expect((await broker.send(describeGroups, 5, { groups: groupIds, includeAuthorizedOperations: false })).groups).toHaveLength(1);
  });
});
