import { expect, test } from 'vitest';
import { KafkaError } from '../errors.ts';
import { ProtocolError } from '../schema/index.ts';
import { featureLevelRecord, partitionChangeRecord, topicRecord } from './metadata-log.ts';
import { decodeMetadataRecord, encodeMetadataRecord } from './metadata-record.ts';

const topicId = 'vPeOCWypqUOSepEvx0cbog';

test('an encoded metadata record starts with the frame version, the record key and the record version', () => {
  const bytes = encodeMetadataRecord({ record: featureLevelRecord, value: { name: 'kraft.version', featureLevel: 1 } });

  expect(bytes.toString('hex')).toBe('010c000e6b726166742e76657273696f6e000100');
  expect(decodeMetadataRecord(bytes)).toEqual({ name: 'FeatureLevelRecord', value: { name: 'kraft.version', featureLevel: 1 } });
});

test('the name of a decoded metadata record determines the type of its value', () => {
  const record = decodeMetadataRecord(encodeMetadataRecord({ record: topicRecord, value: { name: 'orders', topicId } }));

  expect(record.name === 'TopicRecord' && record.value.topicId).toBe(topicId);
});

test('encodeMetadataRecord uses the highest version by default', () => {
  const value = { partitionId: 1, topicId };

  expect(encodeMetadataRecord({ record: partitionChangeRecord, value })[2]).toBe(partitionChangeRecord.versions.max);
  expect(encodeMetadataRecord({ record: partitionChangeRecord, version: 0, value })[2]).toBe(0);
});

test.each([
  { hex: '', reason: 'the record is empty' },
  { hex: '010c000e6b72', reason: 'the record is truncated' },
  { hex: '010c000e6b726166742e76657273696f6e000100ff', reason: 'an extra byte follows the record' },
])('decodeMetadataRecord rejects $hex: $reason', ({ hex }) => {
  expect(() => decodeMetadataRecord(Buffer.from(hex, 'hex'))).toThrow(ProtocolError);
});

test.each([
  { hex: '010c09', fault: 'FeatureLevelRecord does not support version 9, only 0' },
  { hex: '020c00', fault: 'unknown frame version 2' },
  { hex: '017f00', fault: 'unknown key 127' },
])('decodeMetadataRecord reports a record from a newer Kafka version as unsupported, not as malformed: $fault', ({ hex, fault }) => {
  expect(() => decodeMetadataRecord(Buffer.from(hex, 'hex'))).toThrow(fault);
  expect(() => decodeMetadataRecord(Buffer.from(hex, 'hex'))).toThrow(KafkaError);
});
