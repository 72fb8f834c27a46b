import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Api, encodeRequest } from '#protocol';
import { buildBatch, ordersId, supportedVersionsOf, TestBroker } from '../testing.ts';

const partitionIndexFields = { partitionIndex: 0, partition: 0, index: 0 };

/** A valid request for each API. Requests that need a topic use `orders`, and identify it by topic id in the versions that support this. */
const validRequests: Record<string, (version: number) => object> = {
  ApiVersions: (version) => (version < 3 ? {} : { clientSoftwareName: 'test', clientSoftwareVersion: '1' }),
  DeleteRecords: () => ({ topics: [{ name: 'orders', partitions: [{ ...partitionIndexFields, offset: 1n }] }], timeoutMs: 10 }),
  DescribeCluster: () => ({ includeClusterAuthorizedOperations: true }),
  DescribeConfigs: () => ({ resources: [{ resourceType: 2, resourceName: 'orders', configurationKeys: null }], includeSynonyms: true }),
  DescribeLogDirs: () => ({ topics: [{ topic: 'orders', partitions: [0] }] }),
  DescribeProducers: () => ({ topics: [{ name: 'orders', partitionIndexes: [0, 1] }] }),
  DescribeTopicPartitions: () => ({
    topics: [{ name: 'orders' }],
    responsePartitionLimit: 1,
    cursor: { topicName: 'orders', partitionIndex: 1 },
  }),
  Fetch: (version) => ({
    maxWaitMs: 1,
    minBytes: 1,
    maxBytes: 1000,
    isolationLevel: 1,
    topics: [{ ...topicFields(version, 'topic'), partitions: [{ ...partitionIndexFields, fetchOffset: 0n, partitionMaxBytes: 500 }] }],
  }),
  InitProducerId: () => ({ transactionalId: null, transactionTimeoutMs: 1 }),
  ListOffsets: () => ({ replicaId: -1, topics: [{ name: 'orders', partitions: [{ ...partitionIndexFields, timestamp: 5n }] }] }),
  Metadata: () => ({ topics: [{ name: 'orders' }, { name: 'bills' }] }),
  Produce: (version) => ({
    acks: 1,
    timeoutMs: 10,
    topicData: [{ ...topicFields(version, 'name'), partitionData: [{ ...partitionIndexFields, records: buildBatch(['a']) }] }],
  }),
};

function topicFields(version: number, field: string): object {
  return version >= 13 ? { topicId: ordersId } : { [field]: 'orders' };
}

test.each(Object.keys(validRequests))(
  'a %s request with randomly changed bytes gets a response or closes the connection, without an unexpected error',
  async (name) => {
    const broker = await TestBroker.start({ properties: { 'auto.create.topics.enable': 'false' } });
    await broker.createTopic('orders', ordersId, [1, 2]);
    await broker.appendCommitted(buildBatch(['a', 'b']), buildBatch(['c'], { producerId: 1n, producerEpoch: 0, baseSequence: 0 }));
    const handler = broker.dispatcher.handlers.find(({ api }) => api.name === name)!;
    const frames = supportedVersionsOf(handler).map((version) => encodeRequestFrame(handler.api, version, validRequests[name]!(version)));
    const change = fc.record({
      at: fc.double({ min: 0, max: 1, noNaN: true }),
      byte: fc.oneof(fc.constantFrom(0, 1, 0x7f, 0x80, 0xff), fc.integer({ min: 0, max: 255 })),
    });

    await fc.assert(
      fc.property(fc.constantFrom(...frames), fc.array(change, { maxLength: 4 }), async (frame, changes) => {
        const mutated = Buffer.from(frame);
        // Keep the API key and version, and change random bytes of the rest.
        for (const { at, byte } of changes) mutated[4 + Math.floor(at * (mutated.length - 5))] = byte;

        const result = broker.dispatcher.dispatch(mutated, broker.client);

        if (!(result instanceof Promise)) return;
        let settled = false;
        void result.finally(() => {
          settled = true;
        });
        await broker.world.run({ forMs: 5, until: () => settled });
      }),
      { numRuns: 400 },
    );
    broker.client.disconnect();
    await broker.pass(10);

    expect(broker.lines.filter((line) => !line.endsWith('closing the connection'))).toEqual([]);
  },
);

function encodeRequestFrame(api: Api, version: number, request: object): Buffer {
  return Buffer.concat(encodeRequest(api, version, { correlationId: 1, clientId: 'c' }, request as never)).subarray(4);
}
