import { handleAlterCertificates, handleDescribeCertificates, handleIssueCertificate } from './certificates.ts';
import { delegationTokenHandlers } from './delegation-tokens.ts';
import { saslHandlers } from './sasl.ts';

/** Handlers of logins and credentials. */
export const loginHandlers = [
  handleDescribeCertificates,
  handleIssueCertificate,
  handleAlterCertificates,
  ...delegationTokenHandlers,
  ...saslHandlers,
];
