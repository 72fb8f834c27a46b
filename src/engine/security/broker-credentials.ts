import type { Address, Random } from '#platform';
import { brokerMechanism, KafkaError } from '#protocol';
import type { SaslChannel, SaslClient, SaslExchange } from '#transport';
import type { BrokerLogin } from './broker-login.ts';
import { decodeLoginRequest, encodeBrokerMessage, hashSecret } from './broker-messages.ts';
import type { CertificateProof } from './certificates/certificate-proof.ts';

const secretBytes = 32;

export interface BrokerCredentialsOptions {
  readonly brokerId: number;
  readonly random: Random;
  /** The logins of this broker, by listener name. Default: none. */
  readonly logins?: ReadonlyMap<string, BrokerLogin>;
  /**
   * Whether all listeners of all brokers require a login. If true, a peer that does not ask for a login is treated as an impostor. Default:
   * false.
   */
  readonly expectsLogin?: boolean;
  /** Proves on a TLS connection that this broker has a certificate of the cluster's own CA. Default: the cluster has no CA. */
  readonly prove?: ((channelBinding: Buffer) => CertificateProof) | undefined;
}

/**
 * Authenticates the connections of this broker to other brokers. It asserts a broker id, and logs in if the other broker asks for that.
 * Each address gets its own random secret. Secrets exist only in memory, and a restarted broker creates new ones.
 */
export class BrokerCredentials implements SaslClient {
  readonly mechanism = brokerMechanism;
  readonly isInterBroker = true;
  /** The logins of this broker, by listener name. */
  readonly logins: ReadonlyMap<string, BrokerLogin>;
  readonly #options: BrokerCredentialsOptions;
  readonly #secrets = new Map<string, string>();
  /** The address to which each secret is sent, by hash of the secret. */
  readonly #receivers = new Map<string, Address>();
  #advertised: Address | undefined;
  #listensOn: Address | undefined;

  constructor(options: BrokerCredentialsOptions) {
    this.#options = options;
    this.logins = options.logins ?? new Map();
  }

  /**
   * Sets the address at which other brokers can ask this broker to confirm its identity. Call this before the first connection.
   * @param listensOn the address that other brokers use instead while the advertised host name does not resolve
   */
  advertise(address: Address, listensOn = address): void {
    this.#listensOn = listensOn;
    this.#advertised = address;
  }

  /** The address at which other brokers can ask this broker to confirm its identity. */
  get advertised(): Address {
    return this.#advertised!;
  }

  start(broker: Address, { usesTls, channelBinding }: SaslChannel = { usesTls: false }): SaslExchange {
    let login: SaslExchange | undefined;
    return {
      next: (challenge) => {
        if (challenge === undefined) return this.#identityFor(broker, channelBinding);
        if (login !== undefined) return login.next(challenge);
        login = this.#requestedLogin(challenge, broker, usesTls)?.sasl.start(broker);
        return login?.next(undefined);
      },
    };
  }

  /**
   * Finds a secret by its hash, and returns the address for which the secret was created. Undefined if this broker did not create the
   * secret.
   */
  receiverOf(secretHash: string): Address | undefined {
    return this.#receivers.get(secretHash);
  }

  /**
   * Whether this hash matches the secret that this broker sends when it connects to its own address. No other program receives that secret.
   */
  isOwnConnectionSecret(secretHash: string): boolean {
    const secret = this.#advertised && this.#secrets.get(keyOf(this.#advertised));
    return secret !== undefined && hashSecret(secret) === secretHash;
  }

  #identityFor(broker: Address, channelBinding: Buffer | undefined): Buffer {
    const { brokerId, random, prove } = this.#options;
    let secret = this.#secrets.get(keyOf(broker));
    if (secret === undefined) {
      secret = random.bytes(secretBytes).toString('base64url');
      this.#secrets.set(keyOf(broker), secret);
      this.#receivers.set(hashSecret(secret), broker);
    }
    const logins = Object.fromEntries(Array.from(this.logins, ([listener, { sasl }]) => [listener, sasl.mechanism]));
    const proof = channelBinding && prove?.(channelBinding);
    return encodeBrokerMessage({ brokerId, address: this.advertised, listensOn: this.#listensOn!, secret, logins, proof });
  }

  /**
   * Returns the credentials with which the other broker asks this broker to log in. Undefined if the other broker has accepted the asserted
   * identity without a login.
   * @throws KafkaError SASL_AUTHENTICATION_FAILED
   */
  #requestedLogin(response: Buffer, broker: Address, usesTls: boolean): BrokerLogin | undefined {
    if (response.length === 0) {
      if (!this.#options.expectsLogin || keyOf(broker) === keyOf(this.advertised)) return undefined;
      throw new KafkaError('SASL_AUTHENTICATION_FAILED', 'this port requires no login. Use the same security protocol on all brokers');
    }
    const { listener } = decodeLoginRequest(response);
    const login = this.logins.get(listener);
    if (login === undefined) throw new KafkaError('SASL_AUTHENTICATION_FAILED', `this broker has no login for the listener ${listener}`);
    // Check locally that the connection uses TLS, instead of trusting the listener name from the peer. Otherwise an impostor could request
    // the password of a TLS listener over a plaintext connection.
    if (login.needsTls && !usesTls)
      throw new KafkaError('SASL_AUTHENTICATION_FAILED', `this broker sends its login for the listener ${listener} only over TLS`);
    return login;
  }
}

function keyOf({ host, port }: Address): string {
  return `${host}:${port}`;
}
