import { type Address, type Platform, readServerCertificates } from '#platform';
import { brokerMechanism, KafkaError } from '#protocol';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { BrokerClient } from '#transport';
import { decodeJoinResponse, encodeBrokerMessage } from '../broker-messages.ts';
import type { JoinRequest, JoinResponse } from './admission.ts';
import { parseJoinToken } from './join-token.ts';
import { authorityIdOf, parseCertificates } from './keys.ts';

const timeoutMs = 10_000;

/**
 * Asks a broker for a certificate and the addresses of its cluster. Sends the token only if the broker has a certificate of the CA that the token
 * names.
 * @throws KafkaError SASL_AUTHENTICATION_FAILED, NetworkError
 */
export async function requestToJoin(to: Address, request: JoinRequest, { network, clock, log }: Platform): Promise<JoinResponse> {
  const pinned = parseJoinToken(request.joinToken)?.authorityId;
  const chain = parseCertificates((await readServerCertificates(to, timeoutMs)).join(''));
  const ca = chain.find((certificate) => authorityIdOf(certificate) === pinned)?.toString();
  if (ca === undefined) throw new KafkaError('SASL_AUTHENTICATION_FAILED', 'the token is invalid or belongs to another cluster');
  const client = new BrokerClient({ network, clock, log, clientId: 'join', requestTimeoutMs: timeoutMs, tls: { ca, verifiesHost: false } });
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
