import { describe, expect, test } from 'vitest';
import { apiVersions } from '../apis/api-versions.ts';
import { fetch } from '../apis/fetch.ts';
import { produce } from '../apis/produce.ts';
import { saslHandshake } from '../apis/sasl-handshake.ts';
import { KafkaError } from '../errors.ts';
import { ProtocolError } from '../schema/index.ts';
import { decodeRequest, decodeRequestHeader, decodeResponse, encodeRequest, encodeResponse } from './frames.ts';

/** Joins the buffers of a frame, checks the length prefix and removes it. */
function joinFrame(chunks: Buffer[]): Buffer {
  const bytes = Buffer.concat(chunks);
  expect(bytes.readInt32BE(0)).toBe(bytes.length - 4);
  return bytes.subarray(4);
}

describe('request headers', () => {
  test('a flexible request has header version 2 with tagged fields, all others have header version 1', () => {
    const header = { correlationId: 5, clientId: 'me' };

    expect(joinFrame(encodeRequest(apiVersions, 2, header, {})).toString('hex')).toBe('001200020000000500026d65');
    expect(joinFrame(encodeRequest(apiVersions, 3, header, {})).toString('hex')).toBe('001200030000000500026d6500010100');
  });

  test('the client id in a request header can be null', () => {
    const bytes = joinFrame(encodeRequest(saslHandshake, 1, { correlationId: 5, clientId: null }, { mechanism: 'PLAIN' }));

    expect(decodeRequestHeader(bytes)).toEqual({ apiKey: 17, apiVersion: 1, correlationId: 5, clientId: null, bodyOffset: 10 });
  });

  test('decodeRequestHeader accepts an unsupported API version, so that the broker can respond with an error', () => {
    const bytes = Buffer.from('001200630000000500026d6500010100', 'hex');

    expect(decodeRequestHeader(bytes)).toEqual({ apiKey: 18, apiVersion: 99, correlationId: 5, clientId: 'me', bodyOffset: 13 });
  });

  test.each([
    { hex: '', reason: 'the frame is empty' },
    { hex: '0012', reason: 'the frame ends within the API version' },
    { hex: '00120002000000', reason: 'the frame ends within the correlation id' },
    { hex: '03e7000000000005ffff', reason: 'unknown API key' },
    { hex: '0007000000000005ffff', reason: 'Kafka has removed this API' },
    { hex: 'ffff000000000005ffff', reason: 'the API key is negative' },
    { hex: '001200020000000500ff6d65', reason: 'the client id is longer than the frame' },
  ])('decodeRequestHeader rejects $hex: $reason', ({ hex }) => {
    expect(() => decodeRequestHeader(Buffer.from(hex, 'hex'))).toThrow(ProtocolError);
  });
});

describe('response headers', () => {
  test('the header of a flexible response has tagged fields, except for ApiVersions responses', () => {
    const produced = joinFrame(encodeResponse(produce, 9, 7, { responses: [] }));
    const versionsResponse = joinFrame(encodeResponse(apiVersions, 3, 7, { errorCode: 'NONE', apiKeys: [], throttleTimeMs: 0 }));

    expect(produced.toString('hex')).toBe('0000000700010000000000');
    expect(versionsResponse.toString('hex')).toBe('0000000700000100000000' + '00');
    expect(decodeResponse(produce, 9, produced).correlationId).toBe(7);
    expect(decodeResponse(apiVersions, 3, versionsResponse).response.apiKeys).toEqual([]);
  });
});

test('encodeRequest and decodeRequest do not copy the records of a Produce request', () => {
  const records = Buffer.alloc(16_384, 1);
  const request = { acks: -1, timeoutMs: 1000, topicData: [{ name: 'orders', partitionData: [{ index: 0, records }] }] };

  const chunks = encodeRequest(produce, 12, { correlationId: 1, clientId: null }, { ...request, transactionalId: null });
  const bytes = joinFrame(chunks);
  const decoded = decodeRequest(produce, 12, bytes, decodeRequestHeader(bytes).bodyOffset);

  expect(chunks).toContain(records);
  expect(decoded.topicData[0]?.partitionData[0]?.records?.buffer).toBe(bytes.buffer);
});

test('encoding or decoding an unsupported API version throws UNSUPPORTED_VERSION', () => {
  const unsupported = (action: () => unknown) => {
    try {
      return action();
    } catch (error) {
      return error instanceof KafkaError ? error.errorName : error;
    }
  };

  expect(unsupported(() => decodeRequest(fetch, 3, Buffer.alloc(99), 0))).toBe('UNSUPPORTED_VERSION');
  expect(unsupported(() => decodeResponse(fetch, 19, Buffer.alloc(99)))).toBe('UNSUPPORTED_VERSION');
  expect(unsupported(() => encodeResponse(saslHandshake, 2, 1, { errorCode: 'NONE', mechanisms: [] }))).toBe('UNSUPPORTED_VERSION');
});
