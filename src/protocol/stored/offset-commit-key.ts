import { defineMessage, int32, string } from '../schema/index.ts';

/** Key of the record with the committed offset of a group for one partition. */
export const offsetCommitKey = defineMessage({
  name: 'OffsetCommitKey',
  apiKey: 1,
  versions: '0',
  flexible: 'none',
  fields: { group: string(), topic: string(), partition: int32() },
});
