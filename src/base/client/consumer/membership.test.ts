import { beforeEach, expect, test } from 'vitest';
import type { ConsumerGroupHeartbeatResponse } from '#protocol/apis/consumer-group-heartbeat.ts';
import { Membership } from './membership.ts';

let member: Membership;
beforeEach(() => {
  member = new Membership({ groupId: 'readers', memberId: 'me', topics: ['orders'], rebalanceTimeoutMs: 60_000 });
});

const partitionOf = (partition: number) => ({ topicId: 'orders-id', partition });
const response = (fields: Partial<ConsumerGroupHeartbeatResponse>): ConsumerGroupHeartbeatResponse => ({
  throttleTimeMs: 0,
  errorCode: 'NONE',
  errorMessage: null,
  memberId: 'me',
  memberEpoch: 1,
  heartbeatIntervalMs: 5000,
  assignment: null,
  ...fields,
});
const assigned = (memberEpoch: number, ...partitions: number[]) =>
  response({ memberEpoch, assignment: { topicPartitions: [{ topicId: 'orders-id', partitions }] } });

/** Joins the group, gets these partitions assigned, and reports them as owned. */
function joinWithPartitions(...partitions: number[]): void {
  member.buildHeartbeat();
  member.handleResponse(assigned(1, ...partitions), 0);
  member.markStarted(member.partitionsToStart);
  member.buildHeartbeat();
  member.handleResponse(response({ memberEpoch: 1 }), 0);
}

test('a new group member sends its first heartbeat immediately and with all fields', () => {
  expect(member.nextHeartbeatAt).toBeLessThan(0);
  expect(member.buildHeartbeat()).toEqual({
    groupId: 'readers',
    memberId: 'me',
    memberEpoch: 0,
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: ['orders'],
    topicPartitions: [],
  });
});

test('a group member reports newly assigned partitions immediately, and then sends heartbeats without optional fields', () => {
  member.buildHeartbeat();

  expect(member.handleResponse(assigned(1, 0, 1), 0)).toBe('assigned');
  expect(member.partitionsToStart).toEqual([partitionOf(0), partitionOf(1)]);
  member.markStarted(member.partitionsToStart);

  expect(member.nextHeartbeatAt).toBeLessThan(0);
  expect(member.buildHeartbeat()).toEqual({
    groupId: 'readers',
    memberId: 'me',
    memberEpoch: 1,
    topicPartitions: [{ topicId: 'orders-id', partitions: [0, 1] }],
  });
  expect(member.handleResponse(response({}), 100)).toBe('unchanged');
  expect(member.nextHeartbeatAt).toBe(5100);
  expect(member.buildHeartbeat()).toMatchObject({ memberEpoch: 1, topicPartitions: null });
});

test('a group member reports a partition as owned until it has revoked the partition (G1)', () => {
  joinWithPartitions(0, 1);

  member.handleResponse(assigned(1, 0), 100);
  expect(member.partitionsToRevoke).toEqual([partitionOf(1)]);
  expect(member.nextHeartbeatAt).toBe(5100);
  expect(member.buildHeartbeat().topicPartitions).toBeNull();

  member.markRevoked([partitionOf(1)]);
  expect(member.nextHeartbeatAt).toBeLessThan(0);
  expect(member.buildHeartbeat().topicPartitions).toEqual([{ topicId: 'orders-id', partitions: [0] }]);
});

test('if a group member starts to consume a partition while a heartbeat is in flight, the next heartbeat is due immediately', () => {
  member.buildHeartbeat();
  member.handleResponse(assigned(1, 0), 0);
  member.buildHeartbeat();
  member.markStarted([partitionOf(0)]);

  member.handleResponse(response({}), 100);

  expect(member.nextHeartbeatAt).toBe(100);
  expect(member.buildHeartbeat().topicPartitions).toEqual([{ topicId: 'orders-id', partitions: [0] }]);
});

test.each(['UNKNOWN_MEMBER_ID', 'FENCED_MEMBER_EPOCH', 'GROUP_ID_NOT_FOUND'] as const)(
  'after the heartbeat error %s, a group member has lost all its partitions and rejoins immediately',
  (errorCode) => {
    joinWithPartitions(0, 1);

    expect(member.handleResponse(response({ errorCode }), 100)).toBe('fenced');

    expect([member.partitionsToRevoke, member.partitionsToStart, member.epoch, member.nextHeartbeatAt]).toEqual([[], [], 0, 100]);
    expect(member.buildHeartbeat()).toMatchObject({ memberEpoch: 0, subscribedTopicNames: ['orders'], topicPartitions: [] });
  },
);

test('a heartbeat that gets no response is retried with backoff and with all fields', () => {
  joinWithPartitions(0);

  member.scheduleRetry(1000);
  expect(member.nextHeartbeatAt).toBe(1050);
  member.handleResponse(response({ errorCode: 'NOT_COORDINATOR' }), 2000);
  expect(member.nextHeartbeatAt).toBe(2100);
  for (let i = 0; i < 9; i++) member.scheduleRetry(3000);
  expect(member.nextHeartbeatAt).toBe(4000);

  expect(member.buildHeartbeat()).toMatchObject({
    memberEpoch: 1,
    subscribedTopicNames: ['orders'],
    topicPartitions: [{ topicId: 'orders-id', partitions: [0] }],
  });
});

test('handleResponse() throws the error of a heartbeat response if it is fatal', () => {
  member.buildHeartbeat();

  expect(() => member.handleResponse(response({ errorCode: 'GROUP_MAX_SIZE_REACHED', errorMessage: 'full' }), 0)).toThrow('full');
});

test('a group member leaves the group with a heartbeat that has member epoch -1', () => {
  expect(member.buildLeaveHeartbeat()).toMatchObject({ groupId: 'readers', memberId: 'me', memberEpoch: -1 });
});
