import { expect, test } from 'vitest';
import { SecurityError } from '../network-errors.ts';
import { toNetworkError } from './network-error.ts';

test.each([
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', 'Set ssl.truststore.location'],
  ['ERR_TLS_CERT_ALTNAME_INVALID', 'the certificate is for DNS:localhost, but not for broker-1'],
  ['CERT_HAS_EXPIRED', 'has expired'],
  ['ERR_SSL_WRONG_VERSION_NUMBER', 'port does not use TLS'],
  ['ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED', 'requires a client certificate'],
  ['ERR_SSL_NO_SHARED_CIPHER', 'the TLS handshake failed: reason'],
])('the TLS error %s is explained with "%s"', (code, text) => {
  const error = Object.assign(new Error('reason'), { code, host: 'broker-1', cert: { subjectaltname: 'DNS:localhost' } });

  const explained = toNetworkError(error, 'connecting to broker-1:9092');

  expect(explained).toBeInstanceOf(SecurityError);
  expect(explained.message).toContain(text);
});
