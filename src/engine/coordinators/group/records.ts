import { decodeMessageAt, encodeWithPrefix, type Message, ProtocolError, zeroUuid } from '#protocol';
import { type GroupMetadataValueInput, groupMetadataKey, groupMetadataValue } from '#protocol/stored/classic-groups.ts';
import {
  type ConsumerGroupCurrentMemberAssignmentValueInput,
  type ConsumerGroupMemberMetadataValueInput,
  type ConsumerGroupMetadataValueInput,
  type ConsumerGroupRegularExpressionValueInput,
  type ConsumerGroupTargetAssignmentMemberValueInput,
  type ConsumerGroupTargetAssignmentMetadataValueInput,
  consumerGroupCurrentMemberAssignmentKey,
  consumerGroupCurrentMemberAssignmentValue,
  consumerGroupMemberMetadataKey,
  consumerGroupMemberMetadataValue,
  consumerGroupMetadataKey,
  consumerGroupMetadataValue,
  consumerGroupRegularExpressionKey,
  consumerGroupRegularExpressionValue,
  consumerGroupTargetAssignmentMemberKey,
  consumerGroupTargetAssignmentMemberValue,
  consumerGroupTargetAssignmentMetadataKey,
  consumerGroupTargetAssignmentMetadataValue,
} from '#protocol/stored/consumer-groups.ts';
import { legacyOffsetCommitKey, type OffsetCommitValueInput, offsetCommitKey, offsetCommitValue } from '#protocol/stored/offsets.ts';
import {
  type ShareGroupCurrentMemberAssignmentValue,
  type ShareGroupMemberMetadataValue,
  type ShareGroupMetadataValue,
  type ShareGroupStatePartitionMetadataValue,
  type ShareGroupTargetAssignmentMemberValue,
  type ShareGroupTargetAssignmentMetadataValue,
  shareGroupCurrentMemberAssignmentKey,
  shareGroupCurrentMemberAssignmentValue,
  shareGroupMemberMetadataKey,
  shareGroupMemberMetadataValue,
  shareGroupMetadataKey,
  shareGroupMetadataValue,
  shareGroupStatePartitionMetadataKey,
  shareGroupStatePartitionMetadataValue,
  shareGroupTargetAssignmentMemberKey,
  shareGroupTargetAssignmentMemberValue,
  shareGroupTargetAssignmentMetadataKey,
  shareGroupTargetAssignmentMetadataValue,
} from '#protocol/stored/share-groups.ts';
import {
  type StreamsGroupCurrentMemberAssignmentValue,
  type StreamsGroupMemberMetadataValue,
  type StreamsGroupMetadataValueInput,
  type StreamsGroupTargetAssignmentMemberValue,
  type StreamsGroupTargetAssignmentMetadataValue,
  type StreamsGroupTopologyValue,
  streamsGroupCurrentMemberAssignmentKey,
  streamsGroupCurrentMemberAssignmentValue,
  streamsGroupMemberMetadataKey,
  streamsGroupMemberMetadataValue,
  streamsGroupMetadataKey,
  streamsGroupMetadataValue,
  streamsGroupTargetAssignmentMemberKey,
  streamsGroupTargetAssignmentMemberValue,
  streamsGroupTargetAssignmentMetadataKey,
  streamsGroupTargetAssignmentMetadataValue,
  streamsGroupTopologyKey,
  streamsGroupTopologyValue,
} from '#protocol/stored/streams-groups.ts';
import type { RecordCodec } from '../runtime/index.ts';

/** Record of a committed offset. The value is null in a tombstone. */
export interface OffsetRecord {
  readonly kind: 'offset';
  readonly key: { readonly group: string; readonly topic: string; readonly partition: number };
  readonly value: OffsetCommitValueInput | null;
}

/** Record of a classic group with the members of one generation. The value is null in a tombstone. */
export interface ClassicGroupRecord {
  readonly kind: 'classic-group';
  readonly key: { readonly group: string };
  readonly value: GroupMetadataValueInput | null;
}

interface RecordWithGroupKey<Kind extends string, Value> {
  readonly kind: Kind;
  readonly key: { readonly groupId: string };
  readonly value: Value | null;
}

interface RecordWithMemberKey<Kind extends string, Value> {
  readonly kind: Kind;
  readonly key: { readonly groupId: string; readonly memberId: string };
  readonly value: Value | null;
}

/** Record of a consumer group (KIP-848). The value is null in a tombstone. */
export type ConsumerGroupRecord =
  | RecordWithGroupKey<'consumer-group', ConsumerGroupMetadataValueInput>
  | RecordWithMemberKey<'member', ConsumerGroupMemberMetadataValueInput>
  | RecordWithGroupKey<'target', ConsumerGroupTargetAssignmentMetadataValueInput>
  | RecordWithMemberKey<'target-member', ConsumerGroupTargetAssignmentMemberValueInput>
  | RecordWithMemberKey<'current-member', ConsumerGroupCurrentMemberAssignmentValueInput>
  | {
      readonly kind: 'regex';
      readonly key: { readonly groupId: string; readonly regularExpression: string };
      readonly value: ConsumerGroupRegularExpressionValueInput | null;
    };

/** Record of a share group (KIP-932). The value is null in a tombstone. */
export type ShareGroupRecord =
  | RecordWithGroupKey<'share-group', ShareGroupMetadataValue>
  | RecordWithMemberKey<'share-member', ShareGroupMemberMetadataValue>
  | RecordWithGroupKey<'share-target', ShareGroupTargetAssignmentMetadataValue>
  | RecordWithMemberKey<'share-target-member', ShareGroupTargetAssignmentMemberValue>
  | RecordWithMemberKey<'share-current-member', ShareGroupCurrentMemberAssignmentValue>
  /** The partitions for which the share coordinator stores a state. */
  | RecordWithGroupKey<'share-state', ShareGroupStatePartitionMetadataValue>;

/** Record of a streams group (KIP-1071). The value is null in a tombstone. */
export type StreamsGroupRecord =
  | RecordWithGroupKey<'streams-group', StreamsGroupMetadataValueInput>
  | RecordWithMemberKey<'streams-member', StreamsGroupMemberMetadataValue>
  | RecordWithGroupKey<'streams-target', StreamsGroupTargetAssignmentMetadataValue>
  | RecordWithMemberKey<'streams-target-member', StreamsGroupTargetAssignmentMemberValue>
  | RecordWithMemberKey<'streams-current-member', StreamsGroupCurrentMemberAssignmentValue>
  | RecordWithGroupKey<'streams-topology', StreamsGroupTopologyValue>;

/** All records in `__consumer_offsets`, in Kafka's format. */
export type GroupRecord = OffsetRecord | ClassicGroupRecord | ConsumerGroupRecord | ShareGroupRecord | StreamsGroupRecord;

interface RecordFormat {
  readonly key: Message;
  readonly value: Message;
  /** Selects the version for writing a record value. Default: 0 */
  versionOf?(value: never): number;
}

const recordFormats: Readonly<Record<GroupRecord['kind'], RecordFormat>> = {
  offset: { key: offsetCommitKey, value: offsetCommitValue, versionOf: offsetValueVersion },
  'classic-group': { key: groupMetadataKey, value: groupMetadataValue, versionOf: () => 3 },
  'consumer-group': { key: consumerGroupMetadataKey, value: consumerGroupMetadataValue },
  member: { key: consumerGroupMemberMetadataKey, value: consumerGroupMemberMetadataValue },
  target: { key: consumerGroupTargetAssignmentMetadataKey, value: consumerGroupTargetAssignmentMetadataValue },
  'target-member': { key: consumerGroupTargetAssignmentMemberKey, value: consumerGroupTargetAssignmentMemberValue },
  'current-member': { key: consumerGroupCurrentMemberAssignmentKey, value: consumerGroupCurrentMemberAssignmentValue },
  regex: { key: consumerGroupRegularExpressionKey, value: consumerGroupRegularExpressionValue },
  'share-member': { key: shareGroupMemberMetadataKey, value: shareGroupMemberMetadataValue },
  'share-group': { key: shareGroupMetadataKey, value: shareGroupMetadataValue },
  'share-target': { key: shareGroupTargetAssignmentMetadataKey, value: shareGroupTargetAssignmentMetadataValue },
  'share-target-member': { key: shareGroupTargetAssignmentMemberKey, value: shareGroupTargetAssignmentMemberValue },
  'share-current-member': { key: shareGroupCurrentMemberAssignmentKey, value: shareGroupCurrentMemberAssignmentValue },
  'share-state': { key: shareGroupStatePartitionMetadataKey, value: shareGroupStatePartitionMetadataValue },
  'streams-group': { key: streamsGroupMetadataKey, value: streamsGroupMetadataValue },
  'streams-member': { key: streamsGroupMemberMetadataKey, value: streamsGroupMemberMetadataValue },
  'streams-target': { key: streamsGroupTargetAssignmentMetadataKey, value: streamsGroupTargetAssignmentMetadataValue },
  'streams-target-member': { key: streamsGroupTargetAssignmentMemberKey, value: streamsGroupTargetAssignmentMemberValue },
  'streams-current-member': { key: streamsGroupCurrentMemberAssignmentKey, value: streamsGroupCurrentMemberAssignmentValue },
  'streams-topology': { key: streamsGroupTopologyKey, value: streamsGroupTopologyValue },
};

const recordKindByKeyVersion = new Map<number | undefined, GroupRecord['kind']>([
  ...Object.entries(recordFormats).map(([kind, { key }]) => [key.apiKey, kind as GroupRecord['kind']] as const),
  [legacyOffsetCommitKey.apiKey, 'offset'],
]);

/**
 * Encodes and decodes records of `__consumer_offsets`. Every key starts with an int16 that identifies the record type. Every value starts
 * with an int16 version.
 */
export const groupRecordCodec: RecordCodec<GroupRecord> = {
  encode({ kind, key, value }) {
    const { versionOf, ...messages } = recordFormats[kind];
    const written = { key: encodeWithPrefix(messages.key.apiKey!, messages.key, 0, key) };
    if (value === null) return { ...written, value };
    const version = versionOf?.(value as never) ?? 0;
    return { ...written, value: encodeWithPrefix(version, messages.value, version, value) };
  },

  decode(key, value) {
    const kind = key.length < 2 ? undefined : recordKindByKeyVersion.get(key.readInt16BE(0));
    if (kind === undefined) return undefined;
    const { key: keyMessage, value: valueMessage } = recordFormats[kind];
    if (value !== null && value.length < 2) throw new ProtocolError(`a ${kind} record in __consumer_offsets has a value without a version`);
    return {
      kind,
      key: decodeMessageAt(keyMessage, 0, key, 2).value,
      value: value === null ? null : decodeMessageAt(valueMessage, value.readInt16BE(0), value, 2).value,
    } as GroupRecord;
  },
};

/**
 * Selects the version of an offset record's value. Version 1 contains the expiry time, version 3 the leader epoch, and version 4 the leader
 * epoch and the topic id.
 */
function offsetValueVersion(value: OffsetCommitValueInput): number {
  if ((value.expireTimestamp ?? -1n) !== -1n) return 1;
  return (value.topicId ?? zeroUuid) === zeroUuid ? 3 : 4;
}
