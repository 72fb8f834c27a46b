import { defineMessage, int8, string } from '../schema/index.ts';

/** Deletes a SCRAM credential of a user. */
export const removeUserScramCredentialRecord = defineMessage({
  name: 'RemoveUserScramCredentialRecord',
  apiKey: 22,
  versions: '0',
  flexible: '0+',
  fields: { name: string(), mechanism: int8() },
});
