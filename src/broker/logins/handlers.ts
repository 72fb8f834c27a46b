import { bindHandlers, type Handler } from '../requests/handler.ts';
import { handleAlterCertificates, handleDescribeCertificates, handleIssueCertificate } from './certificates.ts';
import { delegationTokenHandlers } from './delegation-tokens.ts';
import type { LoginDependencies } from './dependencies.ts';
import { saslHandlers } from './sasl.ts';

/** Handlers of logins and credentials. */
export function createLoginHandlers(dependencies: LoginDependencies): Handler[] {
  return bindHandlers(dependencies, [
    handleDescribeCertificates,
    handleIssueCertificate,
    handleAlterCertificates,
    ...delegationTokenHandlers,
    ...saslHandlers,
  ]);
}
