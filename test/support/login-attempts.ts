import { once } from 'node:events';
import { type Agent, get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { SystemRandom } from '#platform';
import { decodeResponse, encodeRequest } from '#protocol';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { plainClient, scramClient } from '#security';
import type { SaslExchange } from '#transport';
import { RawConnection } from './raw-connection.ts';

/** One login on the loopback interface. */
export interface Attempt {
  readonly port: number;
  readonly user: string;
  readonly password: string;
  /** The address of the client. Default: 127.0.0.1 */
  readonly from?: string;
}

/** What a client learns from a login. `retry`: the password was not checked. */
export type Outcome = 'accepted' | 'wrong' | 'retry';

/** Logs in with HTTP Basic, by default on a new connection. @throws if the response is none of the outcomes */
export async function tryHttp({ port, user, password, from }: Attempt, agent: Agent | false = false): Promise<Outcome> {
  const request = get({ host: '127.0.0.1', port, path: '/list-topics', auth: `${user}:${password}`, localAddress: from, agent });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  const body = await text(response);
  if (response.statusCode === 200) return 'accepted';
  return response.headers['retry-after'] === undefined ? outcomeOfError(body) : 'retry';
}

/** Logs in with PLAIN on a new connection. */
export function tryPlain(attempt: Attempt): Promise<Outcome> {
  return trySasl(attempt, 'PLAIN', plainClient(attempt.user, attempt.password).start({ host: '127.0.0.1', port: attempt.port }));
}

/** Logs in with SCRAM-SHA-512 on a new connection. */
export function tryScram(attempt: Attempt): Promise<Outcome> {
  const client = scramClient({ ...attempt, mechanism: 'SCRAM-SHA-512', random: new SystemRandom() });
  return trySasl(attempt, client.mechanism, client.start({ host: '127.0.0.1', port: attempt.port }));
}

/** Sends a wrong SCRAM-SHA-512 proof. It needs no key derivation, like the guess of an attacker who has derived the keys in advance. */
export function tryWrongProof(attempt: Attempt): Promise<Outcome> {
  const proof = Buffer.alloc(64, attempt.password).toString('base64');
  const next = (challenge: Buffer | undefined) =>
    Buffer.from(challenge === undefined ? `n,,n=${attempt.user},r=nonce` : `c=biws,${challenge.toString().split(',')[0]},p=${proof}`);
  return trySasl(attempt, 'SCRAM-SHA-512', { next });
}

/** Sends the messages of a SASL exchange on a new connection. */
export async function trySasl({ port, from }: Pick<Attempt, 'port' | 'from'>, mechanism: string, exchange: SaslExchange): Promise<Outcome> {
  const header = { correlationId: 1, clientId: 'login' };
  const connection = await RawConnection.open(port, from);
  try {
    connection.send(...encodeRequest(saslHandshake, 1, header, { mechanism }));
    if ((await connection.next()) === 'closed') return 'retry';
    for (let authBytes = await exchange.next(undefined); authBytes !== undefined;) {
      connection.send(...encodeRequest(saslAuthenticate, 1, header, { authBytes }));
      const frame = await connection.next();
      if (frame === 'closed') return 'retry';
      const { response } = decodeResponse(saslAuthenticate, 1, frame);
      if (response.errorCode !== 'NONE') return outcomeOfError(response.errorMessage ?? '');
      authBytes = await exchange.next(response.authBytes);
    }
    return 'accepted';
  } finally {
    connection.close();
  }
}

/** @throws unless the message says that the password is wrong */
function outcomeOfError(message: string): Outcome {
  if (/is wrong|invalid credentials|Invalid username or password/.test(message)) return 'wrong';
  throw new Error(message);
}
