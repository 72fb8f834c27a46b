import { array, defineKey, defineMessage, type InputOf, int8, int16, int32, int64, string, uuid } from '../schema/index.ts';

/** Key of the record with a complete snapshot of a share partition's state. */
export const shareSnapshotKey = defineKey('ShareSnapshotKey', 0, { groupId: string(), topicId: uuid(), partition: int32() });

/**
 * Complete state of a share partition: its start offset, and the delivery state of later records. ShareUpdate records contain the changes
 * since this snapshot.
 */
export const shareSnapshotValue = defineMessage({
  name: 'ShareSnapshotValue',
  apiKey: 0,
  versions: '0',
  flexible: '0+',
  fields: {
    snapshotEpoch: int32(),
    stateEpoch: int32(),
    leaderEpoch: int32(),
    startOffset: int64(),
    deliveryCompleteCount: int32({ tag: 0, default: -1 }),
    createTimestamp: int64(),
    writeTimestamp: int64(),
    stateBatches: array({
      firstOffset: int64(),
      lastOffset: int64(),
      deliveryState: int8(),
      deliveryCount: int16(),
    }),
  },
});

export type ShareSnapshotValueInput = InputOf<typeof shareSnapshotValue>;

/** Key of a record with changes to a share partition's state. */
export const shareUpdateKey = defineKey('ShareUpdateKey', 1, { groupId: string(), topicId: uuid(), partition: int32() });

/** Changes to a share partition's state since its last snapshot. */
export const shareUpdateValue = defineMessage({
  name: 'ShareUpdateValue',
  apiKey: 1,
  versions: '0',
  flexible: '0+',
  fields: {
    snapshotEpoch: int32(),
    leaderEpoch: int32(),
    startOffset: int64(),
    deliveryCompleteCount: int32({ tag: 0, default: -1 }),
    stateBatches: array({
      firstOffset: int64(),
      lastOffset: int64(),
      deliveryState: int8(),
      deliveryCount: int16(),
    }),
  },
});

export type ShareUpdateValueInput = InputOf<typeof shareUpdateValue>;
