import { inspect, isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeMetadataRecord } from '#protocol/stored/metadata-record.ts';
import { finishSteps } from '#util';
import { createUuid, randomHistories } from '../testing.ts';
import { emptyImage, type MetadataImage } from './image.ts';
import { applyRecords, ImageBuilder, loadSnapshotImage } from './image-builder.ts';
import { recordVersion } from './metadata-versions.ts';
import { encodeRecord, imageToRecords } from './records.ts';

const position = { offset: 9n, leaderEpoch: 1, timestamp: 5 };

function recordsOfImage(image: MetadataImage) {
  return [...imageToRecords(image)];
}

function textOfImage(image: MetadataImage): string {
  return inspect(recordsOfImage(image), { depth: null, maxArrayLength: null });
}

test('a metadata image that is converted to records and back stays the same', async () => {
  await fc.assert(
    fc.property(randomHistories, (history) => {
      const image = applyRecords(history, position);

      const again = applyRecords(recordsOfImage(image), position);

      expect(recordsOfImage(again)).toEqual(recordsOfImage(image));
      expect(again.topics.all()).toEqual(image.topics.all());
      expect(again.brokers.all()).toEqual(image.brokers.all());
      expect(again.features).toEqual(image.features);
      expect(again.nextProducerId).toBe(image.nextProducerId);
      expect(again.acls.all()).toEqual(image.acls.all());
      expect(again.clientQuotas.all()).toEqual(image.clientQuotas.all());
      expect(again.scramCredentials.users()).toEqual(image.scramCredentials.users());
    }),
  );
});

test('a metadata record stays the same after encoding and decoding', async () => {
  await fc.assert(
    fc.property(randomHistories, (history) => {
      for (const record of history) expect(decodeMetadataRecord(encodeRecord(record, 30))).toEqual(record);
    }),
  );
});

test('the metadata image does not depend on how records are grouped into batches, and earlier images never change (R7)', async () => {
  await fc.assert(
    fc.property(randomHistories, fc.integer({ min: 1, max: 9 }), (history, batch) => {
      let image = emptyImage;
      const taken: { image: MetadataImage; content: string }[] = [];
      for (let start = 0; start < history.length; start += batch) {
        image = applyRecords(history.slice(start, start + batch), position, image);
        taken.push({ image, content: textOfImage(image) });
      }

      expect(recordsOfImage(image)).toEqual(recordsOfImage(applyRecords(history)));
      for (const { image: then, content } of taken) expect(textOfImage(then)).toEqual(content);
    }),
  );
});

test('a metadata delta contains exactly the topics and partitions that differ between two metadata images', async () => {
  await fc.assert(
    fc.property(randomHistories, fc.nat({ max: 60 }), (history, cut) => {
      const before = applyRecords(history.slice(0, cut));
      const builder = new ImageBuilder(before);
      for (const record of history.slice(cut)) builder.apply(record);

      const { image, delta } = builder.finish(position);

      const ids = (topics: readonly { id: string }[]) => topics.map(({ id }) => id);
      const previousIds = new Set(ids(before.topics.all()));
      const currentIds = new Set(ids(image.topics.all()));
      expect(new Set(ids(delta.topics.created))).toEqual(new Set([...currentIds].filter((id) => !previousIds.has(id))));
      expect(new Set(ids(delta.topics.deleted))).toEqual(new Set([...previousIds].filter((id) => !currentIds.has(id))));
      const changed = image.topics
        .all()
        .flatMap((topic) =>
          topic.partitions
            .filter((partition) => !isDeepStrictEqual(before.topics.byId(topic.id)?.partitions[partition.partition], partition))
            .map(({ partition }) => `${topic.name}-${partition}`),
        );
      expect(delta.topics.changedPartitions.map(({ topic, partition }) => `${topic.name}-${partition.partition}`).sort()).toEqual(
        changed.sort(),
      );
    }),
  );
});

test('loading a metadata snapshot creates the same delta as reading the records of the metadata log', async () => {
  await fc.assert(
    fc.property(randomHistories, fc.nat({ max: 60 }), (history, cut) => {
      const before = applyRecords(history.slice(0, cut));
      const builder = new ImageBuilder(before);
      for (const record of history.slice(cut)) builder.apply(record);
      const read = builder.finish(position);

      const loaded = finishSteps(loadSnapshotImage(before, imageToRecords(read.image), position));

      expect(recordsOfImage(loaded.image)).toEqual(recordsOfImage(read.image));
      expect(loaded.delta).toEqual(read.delta);
    }),
  );
});

test('if one batch deletes and recreates a topic, the metadata delta contains the old and the new topic id (M3)', () => {
  const before = applyRecords([{ name: 'TopicRecord', value: { name: 'orders', topicId: createUuid(1) } }]);
  const builder = new ImageBuilder(before);
  builder.apply({ name: 'RemoveTopicRecord', value: { topicId: createUuid(1) } });
  builder.apply({ name: 'TopicRecord', value: { name: 'orders', topicId: createUuid(2) } });

  const { image, delta } = builder.finish(position);

  expect(delta.topics.deleted.map(({ id }) => id)).toEqual([createUuid(1)]);
  expect(delta.topics.created.map(({ id }) => id)).toEqual([createUuid(2)]);
  expect(image.topics.byName('orders')?.id).toBe(createUuid(2));
  expect(image.topics.byId(createUuid(1))).toBeUndefined();
});

test('deleting a topic deletes its configs (M3)', () => {
  const image = applyRecords([
    { name: 'TopicRecord', value: { name: 'orders', topicId: createUuid(1) } },
    { name: 'ConfigRecord', value: { resourceType: 2, resourceName: 'orders', name: 'retention.ms', value: '1' } },
    { name: 'RemoveTopicRecord', value: { topicId: createUuid(1) } },
  ]);

  expect(image.configs.of('topic', 'orders').size).toBe(0);
});

test('only partition changes that set the leader increment the leader epoch', () => {
  const empty = {
    isr: null,
    replicas: null,
    removingReplicas: null,
    addingReplicas: null,
    leaderRecoveryState: -1,
    uncleanLeaderEpoch: -2,
    tieredLogStartOffset: -2n,
    successor: -2,
    damagedReplicas: null,
    directories: null,
    eligibleLeaderReplicas: null,
    lastKnownElr: null,
  };
  const image = applyRecords([
    { name: 'TopicRecord', value: { name: 'orders', topicId: createUuid(1) } },
    {
      name: 'PartitionRecord',
      value: {
        ...empty,
        partitionId: 0,
        topicId: createUuid(1),
        replicas: [1, 2],
        isr: [1, 2],
        removingReplicas: [],
        addingReplicas: [],
        leader: 1,
        leaderRecoveryState: 0,
        uncleanLeaderEpoch: -1,
        tieredLogStartOffset: -1n,
        successor: -1,
        damagedReplicas: [],
        leaderEpoch: 4,
        partitionEpoch: 7,
        directories: [createUuid(21), createUuid(22)],
      },
    },
    { name: 'PartitionChangeRecord', value: { ...empty, partitionId: 0, topicId: createUuid(1), leader: -2, isr: [1] } },
    { name: 'PartitionChangeRecord', value: { ...empty, partitionId: 0, topicId: createUuid(1), leader: 1 } },
  ]);

  expect(image.topics.byName('orders')?.partitions[0]).toMatchObject({ isr: [1], leader: 1, leaderEpoch: 5, partitionEpoch: 9 });
});

test('a metadata record that contradicts earlier records is rejected', () => {
  expect(() => applyRecords([{ name: 'RemoveTopicRecord', value: { topicId: createUuid(1) } }])).toThrow('does not exist');
  expect(() => applyRecords([{ name: 'UnregisterBrokerRecord', value: { brokerId: 1, brokerEpoch: 1n } }])).toThrow('broker 1');
});

test('the version of a metadata record depends on the metadata.version of the cluster', () => {
  expect(recordVersion('RegisterBrokerRecord', 30)).toBe(4);
  expect(recordVersion('RegisterBrokerRecord', 29)).toBe(3);
  expect(recordVersion('PartitionRecord', 22)).toBe(1);
  expect(recordVersion('PartitionRecord', 23)).toBe(2);
  expect(recordVersion('BrokerRegistrationChangeRecord', 25)).toBe(2);
  expect(recordVersion('TopicRecord', 30)).toBe(0);
});
