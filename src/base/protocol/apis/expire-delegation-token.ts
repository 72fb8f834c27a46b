import { bytes, defineApi, errorCode, int32, int64 } from '../schema/index.ts';

/** ExpireDelegationToken: changes the expiry time of a delegation token. A negative period expires the token immediately. */
export const expireDelegationToken = defineApi({
  key: 40,
  name: 'ExpireDelegationToken',
  versions: '1-2',
  flexible: '2+',
  listeners: ['broker', 'controller'],
  request: { hmac: bytes(), expiryTimePeriodMs: int64() },
  response: { errorCode: errorCode(), expiryTimestampMs: int64(), throttleTimeMs: int32() },
});
