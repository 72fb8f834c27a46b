import {
  isSharedPassword,
  markAsSharedPassword,
  minScramIterations,
  type ScramCredential,
  type ScramCredentialsImage,
  type ScramMechanism,
  scramSaltBytes,
} from '#metadata';
import type { Random } from '#platform';
import { getOrInsert } from '#util';
import { invalidCredentials, type LoginLimits, loginError, type SaslServer, type SaslStep, userPrincipal } from './sasl-server.ts';
import { type ClientFirstMessage, parseClientFinal, parseClientFirst } from './scram-messages.ts';
import { isClientProof, sign } from './scram-proof.ts';

const nonceBytes = 24;

export interface ScramServerOptions {
  readonly mechanism: ScramMechanism;
  readonly random: Random;
  readonly limits: LoginLimits;
  /** Returns the SCRAM credentials of the cluster. Resolves as soon as this broker has read them. */
  credentials(): Promise<ScramCredentialsImage>;
  /** Returns a user's credential from the broker's settings. It overrides the credential that is stored in the cluster. */
  staticCredential?(user: string): Promise<ScramCredential> | undefined;
}

interface Exchange {
  readonly first: ClientFirstMessage;
  readonly serverFirst: string;
  readonly nonce: string;
  /** Undefined for an unknown user. */
  readonly credential: ScramCredential | undefined;
  /** Whether the credential comes from the broker's settings. If so, changes to the cluster's users do not end the session. */
  readonly isStatic: boolean;
}

/**
 * SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802): the client proves that it knows the password, and the broker proves that it knows the keys.
 * The messages and the error are the same for an unknown user and for a wrong password.
 */
export class ScramServer implements SaslServer {
  readonly #options: ScramServerOptions;
  #exchange: Exchange | undefined;

  constructor(options: ScramServerOptions) {
    this.#options = options;
  }

  async step(bytes: Buffer): Promise<SaslStep> {
    if (this.#exchange !== undefined) return this.#finish(bytes, this.#exchange);
    this.#exchange = await this.#start(bytes);
    return { response: Buffer.from(this.#exchange.serverFirst) };
  }

  async #start(bytes: Buffer): Promise<Exchange> {
    const { mechanism, random, limits } = this.#options;
    const first = parseClientFirst(bytes);
    if (first === undefined) throw invalidCredentials(mechanism);
    const { user, authorizationId } = first;
    limits.onUser(user);
    if (authorizationId !== '' && authorizationId !== user)
      throw loginError('Authentication failed: Client requested an authorization id that is different from username');
    const { salt, iterations, ...found } = await this.#findCredential(first);
    const nonce = first.nonce + random.bytes(nonceBytes).toString('base64');
    const serverFirst = `r=${nonce},s=${salt.toString('base64')},i=${iterations}`;
    return { first, serverFirst, nonce, ...found };
  }

  async #findCredential({ user, isToken }: ClientFirstMessage) {
    const { mechanism, staticCredential } = this.#options;
    const own = isToken ? undefined : await staticCredential?.(user);
    if (own !== undefined) return { salt: own.salt, iterations: own.iterations, credential: own, isStatic: true };
    const credentials = await this.#options.credentials();
    const credential = isToken ? undefined : credentials.get(user, mechanism);
    const { salt, iterations } = credential ?? createFakeCredential(user, mechanism, credentials);
    return { salt, iterations, credential, isStatic: false };
  }

  async #finish(bytes: Buffer, { first, serverFirst, nonce, credential, isStatic }: Exchange): Promise<SaslStep> {
    const { mechanism, limits } = this.#options;
    const final = parseClientFinal(bytes);
    // Compare the whole nonce. Otherwise a recorded exchange could be replayed (CVE-2024-56128).
    if (final === undefined || final.nonce !== nonce) throw invalidCredentials(mechanism);
    const authMessage = `${first.bare},${serverFirst},${final.withoutProof}`;
    // Apply the login limits to the message with the proof, not to the first message. Otherwise a client could start thousands of
    // exchanges, and then send all their proofs at once.
    const user = await limits.run({ user: first.user }, () =>
      credential !== undefined && isClientProof(final.proof, mechanism, credential.storedKey, authMessage)
        ? { principal: userPrincipal(first.user), ...(!isStatic && { storedKey: credential.storedKey }) }
        : undefined,
    );
    if (user === undefined) throw invalidCredentials(mechanism);
    const signature = sign(mechanism, credential!.serverKey, authMessage).toString('base64');
    return { response: Buffer.from(`v=${signature}`), user };
  }
}

const examples = new WeakMap<ScramCredentialsImage, ScramCredential>();
/** A dummy credential, used if the cluster has no users. */
const noCredential: ScramCredential = {
  salt: Buffer.alloc(scramSaltBytes),
  iterations: minScramIterations,
  storedKey: Buffer.alloc(0),
  serverKey: Buffer.alloc(0),
};

/**
 * Creates a fake salt and iteration count for an unknown user. They imitate those of an existing user, so that the client cannot tell that
 * the user is unknown. The salt is derived from the existing user's server key, so that all brokers send the same salt.
 */
function createFakeCredential(user: string, mechanism: ScramMechanism, credentials: ScramCredentialsImage) {
  const example = getOrInsert(
    examples,
    credentials,
    () => [...(credentials.of(credentials.users()[0] ?? '')?.values() ?? [])][0] ?? noCredential,
  );
  const { salt, iterations, serverKey } = example;
  const random = sign(mechanism, serverKey, user);
  if (isSharedPassword(example)) return { salt: markAsSharedPassword(random).subarray(0, salt.length), iterations };
  // If the example salt has only digits and lowercase letters, use the same alphabet. Kafka's tools create such salts.
  const isText = /^[0-9a-z]+$/.test(salt.toString('latin1'));
  const bytes = isText ? Buffer.from(BigInt(`0x${random.toString('hex')}`).toString(36)) : random;
  return { salt: bytes.subarray(-salt.length), iterations };
}
