import { expect, test } from 'vitest';
import { alterConfigs, incrementalAlterConfigs } from './alter-configs.ts';
import { createPartitions } from './create-partitions.ts';
import { deleteTopics } from './delete-topics.ts';
import { createTopicRequest, TestCluster } from './testing.ts';

const compact = { name: 'cleanup.policy', value: 'compact' };
const mark = { name: 'schema.registry.managed', value: 'true' };
const resource = { resourceType: 2, resourceName: '_schemas' };

function createCluster(configs = [compact, mark]) {
  const cluster = new TestCluster().startBrokers(1);
  cluster.createTopics([createTopicRequest('_schemas', { numPartitions: 1, replicationFactor: 1, configs })]);
  return cluster;
}

function change(cluster: TestCluster, name: string, configOperation: number, value: string | null) {
  const resources = [{ ...resource, configs: [{ name, configOperation, value }] }];
  return cluster.execute(incrementalAlterConfigs(cluster.controller, { resources, validateOnly: false })).responses[0]!;
}

function replace(cluster: TestCluster, configs: (typeof compact)[]) {
  return cluster.execute(alterConfigs(cluster.controller, { resources: [{ ...resource, configs }], validateOnly: false })).responses[0]!;
}

const operations: Record<string, (cluster: TestCluster) => { errorCode: string; errorMessage?: string | null | undefined }> = {
  DeleteTopics: (cluster) =>
    cluster.execute(deleteTopics(cluster.controller, { topicNames: ['_schemas'], topics: [], timeoutMs: 0 }, 5)).responses[0]!,
  CreatePartitions: (cluster) => {
    const topics = [{ name: '_schemas', count: 2, assignments: null }];
    return cluster.execute(createPartitions(cluster.controller, { topics, timeoutMs: 0, validateOnly: false })).results[0]!;
  },
  'setting cleanup.policy': (cluster) => change(cluster, 'cleanup.policy', 0, 'delete'),
  'deleting cleanup.policy': (cluster) => change(cluster, 'cleanup.policy', 1, null),
  'appending to cleanup.policy': (cluster) => change(cluster, 'cleanup.policy', 2, 'delete'),
  'subtracting from cleanup.policy': (cluster) => change(cluster, 'cleanup.policy', 3, 'compact'),
  'AlterConfigs without cleanup.policy': (cluster) => replace(cluster, [{ name: 'segment.ms', value: '5' }]),
};

test.each(Object.entries(operations))(
  '%s fails for the topic of the schema registry, until schema.registry.managed is removed',
  (_name, operation) => {
    const cluster = createCluster();

    const refused = operation(cluster);
    change(cluster, mark.name, 1, null);

    expect(refused.errorMessage).toContain('config unset topic _schemas schema.registry.managed');
    expect(operation(cluster).errorCode).toBe('NONE');
  },
);

test('AlterConfigs keeps schema.registry.managed unless the request sets it to false', () => {
  const cluster = createCluster();
  const marked = () => cluster.image.configs.of('topic', '_schemas').get(mark.name);

  expect([replace(cluster, [compact]).errorCode, marked()]).toEqual(['NONE', 'true']);
  expect([replace(cluster, [{ ...mark, value: 'false' }]).errorCode, marked()]).toEqual(['NONE', 'false']);
});

test('schema.registry.managed cannot be set for a topic that is not compacted', () => {
  expect(createCluster([mark]).image.topics.byName('_schemas')).toBeUndefined();
  expect(change(createCluster([]), mark.name, 0, 'true').errorCode).toBe('INVALID_CONFIG');
});
