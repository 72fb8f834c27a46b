import { defineMessage, int32, string } from '../schema/index.ts';

/** Key of a committed offset in the oldest format. Its fields are the same as in OffsetCommitKey. */
export const legacyOffsetCommitKey = defineMessage({
  name: 'LegacyOffsetCommitKey',
  apiKey: 0,
  versions: '0',
  flexible: 'none',
  fields: { group: string(), topic: string(), partition: int32() },
});
