import { handleAlterCertificates, handleDescribeCertificates, handleIssueCertificate } from './certificates.ts';
import { delegationTokenHandlers } from './delegation-tokens.ts';
import { saslHandlers } from './sasl.ts';

/** Handlers of the requests for certificates, delegation tokens and SASL logins. */
export const loginHandlers = [
  handleDescribeCertificates,
  handleIssueCertificate,
  handleAlterCertificates,
  ...delegationTokenHandlers,
  ...saslHandlers,
];
