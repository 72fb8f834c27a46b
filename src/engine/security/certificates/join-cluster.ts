import { type Address, backoffs, type Platform, readServerCertificates, retry } from '#platform';
import { brokerMechanism, KafkaError } from '#protocol';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { BrokerClient } from '#transport';
import { decodeJoinResponse, encodeBrokerMessage } from '../broker-messages.ts';
import type { JoinRequest, JoinResponse } from './admission.ts';
import { parseJoinToken } from './join-token.ts';
import { authorityIdOf, parseCertificates } from './keys.ts';

const timeoutMs = 10_000;
/** How long to wait for the session of a stopped broker with the same id. Apache Kafka's default `broker.session.timeout.ms` is 9 s. */
const sessionWaitMs = 15_000;

/**
 * Asks a broker for a certificate and the addresses of its cluster. Sends the token only if the broker has a certificate of the CA that the token
 * names. If a broker with the requested id has just stopped, waits until the cluster has noticed that.
 * @throws KafkaError SASL_AUTHENTICATION_FAILED or DUPLICATE_BROKER_REGISTRATION, NetworkError
 */
export function requestToJoin(to: Address, request: JoinRequest, platform: Platform): Promise<JoinResponse> {
  const isRetriable = (error: unknown) => error instanceof KafkaError && error.errorName === 'DUPLICATE_BROKER_REGISTRATION';
  return retry(platform.clock, { backoff: backoffs.external, timeoutMs: sessionWaitMs, isRetriable }, () =>
    requestOnce(to, request, platform),
  );
}

async function requestOnce(to: Address, request: JoinRequest, { network, clock, log }: Platform): Promise<JoinResponse> {
  const pinned = parseJoinToken(request.joinToken)?.authorityId;
  const chain = parseCertificates((await readServerCertificates(to, timeoutMs)).join(''));
  const ca = chain.find((certificate) => authorityIdOf(certificate) === pinned)?.toString();
  if (ca === undefined) throw new KafkaError('SASL_AUTHENTICATION_FAILED', 'the token is invalid or belongs to another cluster');
  // Ask for the private APIs, as brokers do. Otherwise, a broker without a controller would make this client wait for its users.
  const client = new BrokerClient({
    network,
    clock,
    log,
    clientId: 'join',
    usesPrivateApis: true,
    requestTimeoutMs: timeoutMs,
    tls: { ca, verifiesHost: false },
  });
  try {
    const [, { errorCode, errorMessage, authBytes }] = await Promise.all([
      client.send(to, saslHandshake, { mechanism: brokerMechanism }),
      client.send(to, saslAuthenticate, { authBytes: encodeBrokerMessage(request) }),
    ]);
    if (errorCode !== 'NONE') throw new KafkaError(errorCode, errorMessage ?? errorCode);
    return decodeJoinResponse(authBytes);
  } finally {
    client.close();
  }
}
