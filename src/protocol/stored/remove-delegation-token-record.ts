import { defineMessage, string } from '../schema/index.ts';

/** Deletes a delegation token. */
export const removeDelegationTokenRecord = defineMessage({
  name: 'RemoveDelegationTokenRecord',
  apiKey: 26,
  versions: '0',
  flexible: '0+',
  fields: { tokenId: string() },
});
