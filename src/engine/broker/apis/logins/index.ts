import type { MetadataImage } from '#metadata';
import type { Authorizer, BrokerAuthenticator, ClientLogins } from '#security';
import type { BrokerOptions } from '../../assembly/broker-options.ts';
import type { BrokerParts } from '../../assembly/open-parts.ts';
import type { CatchUpGate } from '../../requests/catch-up-gate.ts';
import { createBrokerAuthenticator } from '../../services/membership/broker-authentication.ts';
import type { BrokerStatus } from '../../services/membership/broker-status.ts';
import { handleAlterCertificates, handleDescribeCertificates, handleIssueCertificate } from './certificates.ts';
import { createAuthorizer } from './create-authorizer.ts';
import { createClientLogins } from './create-client-logins.ts';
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

interface LoginParts {
  readonly image: () => MetadataImage;
  readonly catchUpGate: CatchUpGate;
  readonly initGate: CatchUpGate | undefined;
  readonly status: BrokerStatus;
}

/** Builds the parts that authenticate other brokers and clients, and authorize their requests. @throws KafkaError INVALID_CONFIG */
export function createLogins(
  options: BrokerOptions,
  parts: BrokerParts,
  { image, catchUpGate, initGate, status }: LoginParts,
): { authorizer: Authorizer; brokerAuthenticator: BrokerAuthenticator; clientLogins: ClientLogins } {
  const { log, audit, configs, servers, problems, credentials } = parts;
  const authorizer = createAuthorizer(configs, audit, image);
  const brokerAuthenticator = createBrokerAuthenticator(
    { ...options, audit, image, authorizer, catchUpGate, hasController: () => status.hasController },
    parts,
  );
  const clientLogins = createClientLogins(
    options.platform,
    { configs, servers, log: log.child({ part: 'security' }) },
    { audit, problems, brokers: brokerAuthenticator, brokerLogins: credentials.logins, catchUpGate, initGate, image },
  );
  return { authorizer, brokerAuthenticator, clientLogins };
}
