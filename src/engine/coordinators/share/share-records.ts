import { decodeMessageAt, encodeWithPrefix, type Message, ProtocolError } from '#protocol';
import {
  type ShareSnapshotValueInput,
  type ShareUpdateValueInput,
  shareSnapshotKey,
  shareSnapshotValue,
  shareUpdateKey,
  shareUpdateValue,
} from '#protocol/stored/share-state.ts';
import type { RecordCodec } from '../runtime/index.ts';

/** Identifies a partition that a share group reads. */
export interface SharePartitionKey {
  readonly groupId: string;
  readonly topicId: string;
  readonly partition: number;
}

/**
 * A record in `__share_group_state`: the whole state of a share partition, or its changes since the last snapshot. A tombstone deletes the
 * state.
 */
export type ShareRecord =
  | { readonly kind: 'snapshot'; readonly key: SharePartitionKey; readonly value: ShareSnapshotValueInput | null }
  | { readonly kind: 'update'; readonly key: SharePartitionKey; readonly value: ShareUpdateValueInput | null };

/** The record formats, indexed by the int16 at the start of each key. */
const formats: readonly { readonly kind: ShareRecord['kind']; readonly key: Message; readonly value: Message }[] = [
  { kind: 'snapshot', key: shareSnapshotKey, value: shareSnapshotValue },
  { kind: 'update', key: shareUpdateKey, value: shareUpdateValue },
];

/** Encodes and decodes the records of `__share_group_state`, in Kafka's format. */
export const shareRecordCodec: RecordCodec<ShareRecord> = {
  encode({ kind, key, value }) {
    const type = formats.findIndex((format) => format.kind === kind);
    const format = formats[type]!;
    return {
      key: encodeWithPrefix(type, format.key, 0, key),
      value: value === null ? null : encodeWithPrefix(0, format.value, 0, value),
    };
  },

  decode(key, value) {
    const format = key.length < 2 ? undefined : formats[key.readInt16BE(0)];
    if (format === undefined) return undefined;
    if (value !== null && value.length < 2)
      throw new ProtocolError(`a ${format.kind} in __share_group_state has a value without a version`);
    return {
      kind: format.kind,
      key: decodeMessageAt(format.key, 0, key, 2).value,
      value: value === null ? null : decodeMessageAt(format.value, value.readInt16BE(0), value, 2).value,
    } as ShareRecord;
  },
};
