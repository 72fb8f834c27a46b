import { bytes, type DecodedOf, defineMessage, int8, int32, string } from '../schema/index.ts';

/** Creates or changes a SCRAM credential of a user. */
export const userScramCredentialRecord = defineMessage({
  name: 'UserScramCredentialRecord',
  apiKey: 11,
  versions: '0',
  flexible: '0+',
  fields: {
    name: string(),
    mechanism: int8(),
    salt: bytes(),
    storedKey: bytes(),
    serverKey: bytes(),
    iterations: int32(),
  },
});

export type UserScramCredentialRecord = DecodedOf<typeof userScramCredentialRecord>;
