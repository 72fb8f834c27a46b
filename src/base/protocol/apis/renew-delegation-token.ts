import { bytes, defineApi, errorCode, int32, int64 } from '../schema/index.ts';

/** RenewDelegationToken: extends the expiry time of a delegation token. */
export const renewDelegationToken = defineApi({
  key: 39,
  name: 'RenewDelegationToken',
  versions: '1-2',
  flexible: '2+',
  listeners: ['broker', 'controller'],
  request: { hmac: bytes(), renewPeriodMs: int64() },
  response: { errorCode: errorCode(), expiryTimestampMs: int64(), throttleTimeMs: int32() },
});
