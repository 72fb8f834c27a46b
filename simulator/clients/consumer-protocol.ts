import { decodeMessageAt, encodeMessage } from '#protocol';
import {
  type ConsumerProtocolSubscriptionInput,
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from '#protocol/stored/consumer-protocol.ts';

/** Some partitions of one topic. */
export interface TopicPartitions {
  readonly topic: string;
  readonly partitions: readonly number[];
}

const consumerProtocolVersion = 3;

export function encodeSubscription(subscription: ConsumerProtocolSubscriptionInput): Buffer {
  return prependVersion(encodeMessage(consumerProtocolSubscription, consumerProtocolVersion, subscription));
}

export function decodeSubscription(bytes: Buffer) {
  return decodeMessageAt(consumerProtocolSubscription, bytes.readInt16BE(0), bytes, 2).value;
}

export function encodeAssignment(assigned: readonly TopicPartitions[]): Buffer {
  const assignedPartitions = assigned.map(({ topic, partitions }) => ({ topic, partitions: [...partitions] }));
  return prependVersion(encodeMessage(consumerProtocolAssignment, consumerProtocolVersion, { assignedPartitions }));
}

/** Decodes the assignment in a SyncGroup response. Empty bytes mean no partitions. */
export function decodeAssignment(bytes: Buffer): readonly TopicPartitions[] {
  return bytes.length < 2 ? [] : decodeMessageAt(consumerProtocolAssignment, bytes.readInt16BE(0), bytes, 2).value.assignedPartitions;
}

function prependVersion(bytes: Buffer): Buffer {
  const prefix = Buffer.alloc(2);
  prefix.writeInt16BE(consumerProtocolVersion);
  return Buffer.concat([prefix, bytes]);
}
