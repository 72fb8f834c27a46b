import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the state of a classic group. */
export const groupMetadataKey = defineMessage({
  name: 'GroupMetadataKey',
  apiKey: 2,
  versions: '0',
  flexible: 'none',
  fields: { group: string() },
});
