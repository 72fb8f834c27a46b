import { defineKey, defineMessage, type InputOf, int32, int64, string, uuid } from '../schema/index.ts';

/** Key of a committed offset in the oldest format. Its fields are the same as in OffsetCommitKey. */
export const legacyOffsetCommitKey = defineKey('LegacyOffsetCommitKey', 0, { group: string(), topic: string(), partition: int32() });

/** Key of the record with the committed offset of a group for one partition. */
export const offsetCommitKey = defineKey('OffsetCommitKey', 1, { group: string(), topic: string(), partition: int32() });

/** The committed offset of a group for one partition. */
export const offsetCommitValue = defineMessage({
  name: 'OffsetCommitValue',
  apiKey: 1,
  versions: '0-4',
  flexible: '4+',
  fields: {
    offset: int64(),
    leaderEpoch: int32({ versions: '3+', default: -1, ignorable: true }),
    metadata: string(),
    commitTimestamp: int64(),
    /** When the offset expires, in milliseconds since 1970; -1 uses the broker's `offsets.retention.minutes`. */
    expireTimestamp: int64({ versions: '1', default: -1n, ignorable: true }),
    topicId: uuid({ versions: '4+', tag: 0, ignorable: true }),
  },
});

export type OffsetCommitValueInput = InputOf<typeof offsetCommitValue>;
