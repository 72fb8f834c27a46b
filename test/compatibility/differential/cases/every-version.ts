import { listHandlers } from '#broker/testing.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { typicalRequest } from '../../../support/typical-requests.ts';
import { type ComparisonCase, send } from '../case.ts';

const handlers = await listHandlers();

export interface VersionRange {
  readonly apiKey: number;
  readonly minVersion: number;
  readonly maxVersion: number;
}

const topic = 'typical';
const unknownId = 'bm8tdG9waWMtaGFzLWl0LQ';

/**
 * APIs that are tested only with topics, groups and brokers that do not exist. With existing ones, the requests would delete the topic,
 * unregister the broker, or need an active group member.
 */
const onlyMissing: ReadonlySet<string> = new Set(['DeleteTopics', 'UnregisterBroker']);
/** APIs that are tested only with existing topics, because old versions of these requests create missing topics. */
const onlyExisting: ReadonlySet<string> = new Set(['Metadata']);
/** APIs that are not tested. Their responses contain the supported versions, which differ between the brokers. */
const excluded: ReadonlySet<string> = new Set(['ApiVersions']);

/** Returns a typical request in every version that both brokers support, for an existing topic and group and for missing ones. */
export function everyVersion(kafka: readonly VersionRange[]): readonly ComparisonCase[] {
  const requests = handlers.flatMap(({ api, versions }) => {
    const range = kafka.find(({ apiKey }) => apiKey === api.key);
    if (range === undefined || excluded.has(api.name) || !api.listeners.includes('broker')) return [];
    const [min, max] = [Math.max(versions.min, range.minVersion), Math.min(versions.max, range.maxVersion)];
    return Array.from({ length: max - min + 1 }, (_, index) => ({ api, version: min + index }));
  });
  return [
    send('create a topic for typical requests', createTopics, 7, {
      topics: [{ name: topic, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [{ name: 'retention.ms', value: '-1' }] }],
      timeoutMs: 10_000,
    }),
    send('keep its id', metadata, 12, { topics: [{ name: topic }], allowAutoTopicCreation: false }, ({ topics }, side) => {
      side.ids.set(topic, topics[0]!.topicId);
    }),
    ...requests.flatMap(({ api, version }): ComparisonCase[] => {
      const group = `typical-${version}`;
      const missing = { topic: 'missing', topicId: unknownId, group: `missing-${version}`, transactionalId: 'missing', brokerId: 77 };
      const made: ComparisonCase[] = onlyExisting.has(api.name)
        ? []
        : [
            {
              name: `${api.name} v${version} about what is missing`,
              api,
              version,
              request: () => typicalRequest(api, version, missing) as object,
            },
          ];
      if (onlyMissing.has(api.name)) return made;
      const present = { topic, group, transactionalId: 'typical', brokerId: 1 };
      return [
        ...made,
        {
          name: `${api.name} v${version} about what exists`,
          api,
          version,
          request: (side) => typicalRequest(api, version, { ...present, topicId: side.id(topic) }) as object,
        },
      ];
    }),
  ];
}
