import { array, bytes, defineApi, errorCode, int32, int64, string } from '../schema/index.ts';

/** CreateDelegationToken: creates a delegation token, with which clients can authenticate as the token's owner. */
export const createDelegationToken = defineApi({
  key: 38,
  name: 'CreateDelegationToken',
  versions: '1-3',
  flexible: '2+',
  listeners: ['broker', 'controller'],
  request: {
    ownerPrincipalType: string('identifier', { versions: '3+', nullable: '3+' }),
    ownerPrincipalName: string('principal', { versions: '3+', nullable: '3+' }),
    renewers: array({ principalType: string('identifier'), principalName: string('principal') }),
    maxLifetimeMs: int64(),
  },
  response: {
    errorCode: errorCode(),
    principalType: string(),
    principalName: string(),
    tokenRequesterPrincipalType: string({ versions: '3+' }),
    tokenRequesterPrincipalName: string({ versions: '3+' }),
    issueTimestampMs: int64(),
    expiryTimestampMs: int64(),
    maxTimestampMs: int64(),
    tokenId: string(),
    hmac: bytes(),
    throttleTimeMs: int32(),
  },
});
