import type { Address, Random } from '#platform';
import type { SaslClient, SaslExchange } from '#transport';
import { type BrokerClaim, brokerMechanism, encodeBrokerMessage, hashSecret } from './broker-messages.ts';

const secretBytes = 32;

/**
 * Authenticates the connections of this broker to other brokers. Each address gets its own random secret, so that no broker can use a
 * secret to impersonate this broker to another one. Secrets exist only in memory, and a restarted broker creates new ones.
 */
export class BrokerCredentials implements SaslClient {
  readonly mechanism = brokerMechanism;
  readonly isInterBroker = true;
  readonly #brokerId: number;
  readonly #random: Random;
  readonly #secrets = new Map<string, string>();
  readonly #hashes = new Set<string>();
  #advertised: Address | undefined;

  constructor(options: { readonly brokerId: number; readonly random: Random }) {
    this.#brokerId = options.brokerId;
    this.#random = options.random;
  }

  /** Sets the address at which other brokers can ask this broker about its claims. Call this before the first connection. */
  advertise(address: Address): void {
    this.#advertised = address;
  }

  start(broker: Address): SaslExchange {
    return { next: (challenge) => (challenge === undefined ? this.#claimFor(broker) : undefined) };
  }

  #claimFor({ host, port }: Address): Buffer {
    const key = `${host}:${port}`;
    let secret = this.#secrets.get(key);
    if (secret === undefined) {
      secret = this.#random.bytes(secretBytes).toString('base64url');
      this.#secrets.set(key, secret);
      this.#hashes.add(hashSecret(secret));
    }
    return encodeBrokerMessage({ brokerId: this.#brokerId, address: this.#advertised!, secret } satisfies BrokerClaim);
  }

  /** Whether this broker has created the secret with this hash. */
  hasSecret(secretHash: string): boolean {
    return this.#hashes.has(secretHash);
  }
}
