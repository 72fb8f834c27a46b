import { expect, test } from 'vitest';
import { describeGroups } from '../apis/describe-groups.ts';
import { allApis } from '../apis/index.ts';
import { metadata } from '../apis/metadata.ts';
import { offsetCommit } from '../apis/offset-commit.ts';
import { privateApis } from '../extensions/private-apis.ts';
import { decodeRequest, decodeRequestHeader } from '../frames/frames.ts';
import { requestHeader } from '../frames/headers.ts';
import { consumerProtocolAssignment, consumerProtocolSubscription } from '../stored/consumer-protocol.ts';
import { type Api, encodeMessage, type Field, type Fields, InputMeter, type RequestInput, Writer } from './index.ts';

function decode<A extends Api>(api: A, version: number, request: RequestInput<A>, meter = new InputMeter()) {
  return decodeRequest(api, version, encodeMessage(api.request, version, request), 0, meter);
}

function stringsOf(path: string, fields: Fields): { path: string; kind: Field['stringKind'] }[] {
  return Object.entries(fields).flatMap(([name, field]) => {
    const { kind, stringKind, fields: inner = {} } = field.element ?? field;
    return kind === 'string' ? { path: `${path}.${name}`, kind: stringKind } : stringsOf(`${path}.${name}`, inner);
  });
}

const clientMessages = [
  ...[...allApis.values(), ...privateApis.values()].map((api) => api.request),
  requestHeader,
  consumerProtocolSubscription,
  consumerProtocolAssignment,
];
const clientStrings = clientMessages.flatMap(({ name, fields }) => stringsOf(name, fields));

test('every string field that a client can send declares its kind, which determines its limits', () => {
  expect(clientStrings.length).toBeGreaterThan(200);
  expect(clientStrings.filter(({ kind }) => kind === undefined)).toEqual([]);
});

test.each([
  { kind: 'topicName', pattern: /\.(topic|\w*[tT]opicNames?|\w*[tT]opics(\.name)?)$/ },
  { kind: 'groupId', pattern: /\.groupIds?$/ },
  { kind: 'transactionalId', pattern: /[tT]ransactionalIds?$/ },
  { kind: 'memberId', pattern: /(memberId|[iI]nstanceId)$/ },
])('every string field whose name suggests the kind $kind is declared with that kind', ({ kind, pattern }) => {
  expect(clientStrings.filter((string) => pattern.test(string.path) && string.kind !== kind)).toEqual([]);
});

test('a topic name above 249 characters is replaced by a short name with the same prefix, and equal names stay equal', () => {
  const [valid, first, second] = ['a'.repeat(249), `${'a'.repeat(30_000)}1`, `${'a'.repeat(30_000)}2`];
  const meter = new InputMeter();

  const { topics } = decode(metadata, 9, { topics: [valid, first, second, first].map((name) => ({ name })) }, meter);

  const standIn = expect.stringMatching(/^a{249}\.\.\. \(\w+\)$/);
  expect(topics!.map(({ name }) => name)).toEqual([valid, standIn, standIn]);
  expect(topics!.map(({ name }) => meter.originalNames!.get(name!))).toEqual([undefined, first, second]);
});

const commit = (groupId: string, partitionCount: number, committedMetadata = '') => ({
  groupId,
  memberId: '',
  topics: [
    {
      name: 'orders',
      partitions: Array.from({ length: partitionCount }, (_, partitionIndex) => ({
        partitionIndex,
        committedOffset: 0n,
        committedMetadata,
      })),
    },
  ],
});

test('an id of 32,767 characters is accepted, but the request may then have fewer list elements', () => {
  const groupId = 'g'.repeat(32_767);

  expect(decode(offsetCommit, 8, commit(groupId, 128)).groupId).toBe(groupId);
  expect(() => decode(offsetCommit, 8, commit(groupId, 129))).toThrow(/an id of 32767 characters, and therefore may have only 129 list/);
});

test('a list of many long ids is rejected before the ids are compared with each other', () => {
  const groups = Array.from({ length: 300 }, (_, index) => String(index).padStart(20_000));

  expect(() => decode(describeGroups, 5, { groups })).toThrow(/may have only 212 list elements/);
});

test('long free text does not lower the limit on list elements, but all strings together are limited to 8 MiB', () => {
  const text = 't'.repeat(16_384);

  expect(decode(offsetCommit, 8, commit('group', 500, text)).topics[0]!.partitions).toHaveLength(500);
  expect(() => decode(offsetCommit, 8, commit('group', 512, text))).toThrow(/more than 8388608 characters/);
});

test('unknown tagged fields count towards the limit on list elements, including those in the request header', () => {
  const writer = new Writer();
  requestHeader.encode(1, writer, { requestApiKey: metadata.key, requestApiVersion: 9, correlationId: 1, clientId: null });
  writer.unsignedVarint(100_001);
  const frame = Buffer.concat([...writer.finish(), Buffer.alloc(200_002)]);

  expect(() => decodeRequestHeader(frame)).toThrow(/more than 100000 list elements/);
});

test('a request is measured by its decoded content, not by its size on the wire', () => {
  const meter = new InputMeter();

  decode(describeGroups, 5, { groups: Array.from({ length: 50_000 }, () => '') }, meter);

  expect(meter.decodedBytes).toBe(50_000 * 256);
});
