import { createHmac, timingSafeEqual } from 'node:crypto';
import { type ScramMechanism, scramHashes, scramKeysOf } from '#metadata';
import type { Random } from '#platform';
import { KafkaError } from '#protocol';
import type { SaslClient, SaslExchange } from '#transport';
import { saltPassword } from '../scram.ts';

const nonceBytes = 24;
/** Minimum number of iterations, as in Kafka. With fewer, a malicious broker could find out the password more easily. */
const minIterations = 4096;
/** Maximum number of iterations, so that a malicious broker cannot block the client. */
const maxIterations = 1_000_000;
/** The GS2 header `n,,`: no channel binding, and no authorization id. */
const header = 'n,,';

export interface ScramClientOptions {
  readonly mechanism: ScramMechanism;
  readonly user: string;
  readonly password: string;
  readonly random: Random;
}

/** Logs in with SCRAM (RFC 5802). The broker never sees the password, and proves that it has the user's SCRAM credential. */
export function scramClient(options: ScramClientOptions): SaslClient {
  return { mechanism: options.mechanism, start: () => new ScramExchange(options) };
}

class ScramExchange implements SaslExchange {
  readonly #options: ScramClientOptions;
  readonly #nonce: string;
  readonly #clientFirst: string;
  /** The expected server signature, which proves that the broker knows the user. Undefined until the client has sent its own proof. */
  #serverSignature: Buffer | undefined;

  constructor(options: ScramClientOptions) {
    this.#options = options;
    this.#nonce = options.random.bytes(nonceBytes).toString('base64url');
    this.#clientFirst = `n=${options.user.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=${this.#nonce}`;
  }

  next(challenge: Buffer | undefined): Buffer | undefined | Promise<Buffer> {
    if (challenge === undefined) return Buffer.from(header + this.#clientFirst);
    if (this.#serverSignature === undefined) return this.#prove(challenge.toString());
    const signature = Buffer.from(/^v=([^,]+)/.exec(challenge.toString())?.[1] ?? '', 'base64');
    if (signature.length !== this.#serverSignature.length || !timingSafeEqual(signature, this.#serverSignature))
      throw invalidMessage('the broker did not prove that it knows the user. Another program may be running at its address');
    return undefined;
  }

  async #prove(serverFirst: string): Promise<Buffer> {
    const { mechanism, password } = this.#options;
    const [, nonce = '', salt = '', iterationsText = ''] = /^r=([^,]+),s=([^,]+),i=(\d+)/.exec(serverFirst) ?? [];
    const iterations = Number(iterationsText);
    if (!nonce.startsWith(this.#nonce) || nonce === this.#nonce) throw invalidMessage('the broker sent an invalid SCRAM message');
    if (iterations < minIterations || iterations > maxIterations)
      throw invalidMessage(`the broker requested ${iterations} iterations, but SCRAM needs ${minIterations} to ${maxIterations}`);
    const saltedPassword = await saltPassword({ password, mechanism, iterations, salt: Buffer.from(salt, 'base64') });
    const { name } = scramHashes[mechanism];
    const { storedKey, serverKey } = scramKeysOf(saltedPassword, mechanism);
    const withoutProof = `c=${Buffer.from(header).toString('base64')},r=${nonce}`;
    const signedText = `${this.#clientFirst},${serverFirst},${withoutProof}`;
    const sign = (key: Buffer, text: string) => createHmac(name, key).update(text).digest();
    const clientKey = sign(saltedPassword, 'Client Key');
    const clientSignature = sign(storedKey, signedText);
    this.#serverSignature = sign(serverKey, signedText);
    const proof = Buffer.from(clientKey.map((byte, index) => byte ^ clientSignature[index]!));
    return Buffer.from(`${withoutProof},p=${proof.toString('base64')}`);
  }
}

function invalidMessage(text: string): KafkaError {
  return new KafkaError('SASL_AUTHENTICATION_FAILED', text);
}
