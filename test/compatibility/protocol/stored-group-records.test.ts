import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type GroupRecord, groupRecordCodec } from '#coordinators/group/records.ts';
import { TestCoordinator } from '#coordinators/group/testing.ts';
import type { Message } from '#protocol';
import { groupMetadataValue } from '#protocol/stored/classic-groups.ts';
import {
  consumerGroupCurrentMemberAssignmentValue,
  consumerGroupMemberMetadataValue,
  consumerGroupMetadataValue,
  consumerGroupRegularExpressionValue,
  consumerGroupTargetAssignmentMemberValue,
  consumerGroupTargetAssignmentMetadataValue,
} from '#protocol/stored/consumer-groups.ts';
import { offsetCommitValue } from '#protocol/stored/offsets.ts';
import { valuesOf } from './arbitrary.ts';

const group = { groupId: 'readers' };
const memberIds = fc.constantFrom('a', 'b');

/** A random record about the group `readers`. Its fields can have any value that the format allows. */
function recordsOf(kind: GroupRecord['kind'], keys: fc.Arbitrary<object>, message: Message, version = 0): fc.Arbitrary<GroupRecord> {
  return fc.record({ kind: fc.constant(kind), key: keys, value: fc.option(valuesOf(message, version)) }) as fc.Arbitrary<GroupRecord>;
}

const memberKeys = memberIds.map((memberId) => ({ ...group, memberId }));
const classicRecords = fc.array(
  fc.oneof(
    recordsOf('offset', fc.constant({ group: 'readers', topic: 'orders', partition: 0 }), offsetCommitValue, 4),
    recordsOf('classic-group', fc.constant({ group: 'readers' }), groupMetadataValue, 3),
  ),
);
const consumerRecords = fc.array(
  fc.oneof(
    recordsOf('consumer-group', fc.constant(group), consumerGroupMetadataValue),
    recordsOf('member', memberKeys, consumerGroupMemberMetadataValue),
    recordsOf('target', fc.constant(group), consumerGroupTargetAssignmentMetadataValue),
    recordsOf('target-member', memberKeys, consumerGroupTargetAssignmentMemberValue),
    recordsOf('current-member', memberKeys, consumerGroupCurrentMemberAssignmentValue),
    recordsOf('regex', fc.constant({ ...group, regularExpression: 'o.*' }), consumerGroupRegularExpressionValue),
  ),
);

test('the group coordinator loads and serves a group whose records have arbitrary valid values', async () => {
  await fc.assert(
    fc.property(fc.oneof(classicRecords, consumerRecords), (records) => {
      const log = records.map((record) => ({ ...groupRecordCodec.encode(record), producerId: -1n }));
      const coordinator = new TestCoordinator({ log });

      // Requests may be rejected with a KafkaError. Any other exception fails this test.
      coordinator.describeAll();
      coordinator.join();
      coordinator.consumerHeartbeat('a', 1);
      coordinator.consumerHeartbeat('c', 0);
      coordinator.commit({ offset: 5n });
      coordinator.advance(60_000);
      coordinator.describeAll();

      expect(coordinator.failover().records.length).toBe(coordinator.records.length);
    }),
    { numRuns: 1000 },
  );
});
