import { expect, test } from 'vitest';
import { isExpectedError, toExpectedError } from './response-errors.ts';

test.each([
  ['TxnOffsetCommit', 3, 'NOT_LEADER_OR_FOLLOWER', 'NOT_COORDINATOR'],
  ['TxnOffsetCommit', 3, 'KAFKA_STORAGE_ERROR', 'NOT_COORDINATOR'],
  ['TxnOffsetCommit', 1, 'CONCURRENT_TRANSACTIONS', 'COORDINATOR_NOT_AVAILABLE'],
  ['Heartbeat', 4, 'COORDINATOR_LOAD_IN_PROGRESS', 'COORDINATOR_NOT_AVAILABLE'],
  ['OffsetFetch', 8, 'COORDINATOR_NOT_AVAILABLE', 'NOT_COORDINATOR'],
  ['ListGroups', 4, 'NOT_COORDINATOR', 'COORDINATOR_NOT_AVAILABLE'],
  ['Fetch', 5, 'KAFKA_STORAGE_ERROR', 'NOT_LEADER_OR_FOLLOWER'],
  ['Fetch', 6, 'KAFKA_STORAGE_ERROR', 'KAFKA_STORAGE_ERROR'],
  ['IncrementalAlterConfigs', 1, 'KAFKA_STORAGE_ERROR', 'NOT_CONTROLLER'],
  ['EndTxn', 1, 'PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH'],
  ['EndTxn', 2, 'PRODUCER_FENCED', 'PRODUCER_FENCED'],
  ['WriteTxnMarkers', 1, 'NOT_LEADER_OR_FOLLOWER', 'NOT_LEADER_OR_FOLLOWER'],
] as const)('in %s v%i, clients get %s as %s (K1)', (name, version, error, expected) => {
  expect(toExpectedError({ name }, version, error)).toBe(expected);
  expect(isExpectedError({ name }, version, error)).toBe(error === expected);
});

test('an error stays the same if the API lacks all its substitutes, so that the broker reports it', () => {
  expect(toExpectedError({ name: 'Metadata' }, 12, 'NOT_COORDINATOR')).toBe('NOT_COORDINATOR');
});
