import { expect, test } from 'vitest';
import { FakeCluster, idOf } from '#client/testing.ts';
import { RecordProducer } from './produce-records.ts';

test('produce() waits until a restarted broker knows the topic', async () => {
  const cluster = new FakeCluster();
  cluster.addTopic('orders', 1);
  let isStarting = true;
  cluster.intercept = ({ api }) => {
    if (api === 'InitProducerId') return { errorCode: 'NONE', producerId: 1n, producerEpoch: 0 };
    if (api === 'Produce')
      return { responses: [{ topicId: idOf('orders'), partitionResponses: [{ index: 0, errorCode: 'NONE', baseOffset: 5n }] }] };
    if (api !== 'Metadata' || !isStarting) return undefined;
    isStarting = false;
    return { topics: [{ name: 'orders', topicId: 'AAAAAAAAAAAAAAAAAAAAAA', errorCode: 'LEADER_NOT_AVAILABLE', partitions: [] }] };
  };

  const producer = new RecordProducer(cluster);

  expect(await producer.write(await producer.place('orders', ['first']))).toEqual([{ partition: 0, offset: 5n }]);
});
