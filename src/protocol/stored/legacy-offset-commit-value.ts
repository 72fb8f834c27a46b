import { defineMessage, int64, string } from '../schema/index.ts';

/** A committed offset in the oldest format. OffsetCommitValue has replaced it. */
export const legacyOffsetCommitValue = defineMessage({
  name: 'LegacyOffsetCommitValue',
  apiKey: 0,
  versions: '0',
  flexible: 'none',
  fields: { offset: int64(), metadata: string(), commitTimestamp: int64() },
});
