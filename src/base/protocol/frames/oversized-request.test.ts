import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { metadata } from '../apis/metadata.ts';
import { produce } from '../apis/produce.ts';
import { ProtocolError } from '../schema/index.ts';
import { decodeResponse, encodeRequest } from './frames.ts';
import { OversizedRequest } from './oversized-request.ts';

const header = { correlationId: 7, clientId: 'importer' };
const topicId = 'AAAAAAAAAAAAAAAAAAAABw';

function produceFrame(version: number, { acks = -1, partitions = 3, recordBytes = 300 } = {}): Buffer {
  const partitionData = Array.from({ length: partitions }, (_, index) => ({
    index,
    records: index === 1 ? null : Buffer.alloc(recordBytes, 255),
  }));
  const topic = version >= 13 ? { topicId } : { name: 'bücher' };
  const request = { transactionalId: 'id', acks, timeoutMs: 1, topicData: [1, 2].map(() => ({ ...topic, partitionData })) };
  return Buffer.concat(encodeRequest(produce, version, header, request)).subarray(4);
}

function read(frame: Buffer, chunkBytes = frame.length): Buffer[] | undefined {
  const request = new OversizedRequest('too large');
  for (let at = 0; at < frame.length; at += chunkBytes) request.push(frame.subarray(at, at + chunkBytes));
  return request.response;
}

test.each([3, 8, 9, 12, 13])(
  'each partition of an oversized Produce request v%i gets MESSAGE_TOO_LARGE, no matter how the bytes are chunked',
  async (version) => {
    const partitionResponses = [0, 1, 2].map((index) => ({ index, errorCode: 'MESSAGE_TOO_LARGE' }));
    const topic = { ...(version >= 13 ? { topicId } : { name: 'bücher' }), partitionResponses };

    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 700 }), (chunkBytes) => {
        const frame = Buffer.concat(read(produceFrame(version), chunkBytes)!).subarray(4);

        expect(decodeResponse(produce, version, frame)).toMatchObject({ correlationId: 7, response: { responses: [topic, topic] } });
      }),
      { numRuns: 20 },
    );
  },
);

test('an oversized request gets no response if it has acks=0 or is truncated', () => {
  expect([read(produceFrame(9, { acks: 0 })), read(produceFrame(9).subarray(0, -10))]).toEqual([undefined, undefined]);
});

test('an oversized request is refused if it is not a Produce request, or if it is too large even without its records', () => {
  const other = Buffer.concat(encodeRequest(metadata, 1, header, { topics: [] })).subarray(4);

  expect(() => read(other)).toThrow(ProtocolError);
  expect(() => read(produceFrame(3, { partitions: 10_000, recordBytes: 0 }))).toThrow('too large even without its records');
});
