import { bytes, defineApi, errorCode, int64, string } from '../schema/index.ts';

/** SaslAuthenticate: transports one message of the SASL mechanism that the client has selected with SaslHandshake. */
export const saslAuthenticate = defineApi({
  key: 36,
  name: 'SaslAuthenticate',
  versions: '0-2',
  flexible: '2+',
  listeners: ['broker', 'controller'],
  request: { authBytes: bytes() },
  response: {
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+' }),
    authBytes: bytes(),
    sessionLifetimeMs: int64({ versions: '1+', default: 0n, ignorable: true }),
  },
});
