import { getOrInsert } from '#util';
import { createKey, type KeyPair } from './keys.ts';

/** A certificate authority in memory. Test clusters use it, so that no certificate or key is ever written to disk. */
export class TestAuthority {
  readonly #authority: KeyPair;
  readonly #now: number;
  readonly #brokerCertificates = new Map<string, Promise<KeyPair>>();

  /** @param now milliseconds since 1970 */
  static async create(now: number): Promise<TestAuthority> {
    return new TestAuthority(await (await import('./authority.ts')).createAuthority(now), now);
  }

  private constructor(authority: KeyPair, now: number) {
    this.#authority = authority;
    this.#now = now;
  }

  /** The certificate of the authority as PEM. Clients need it to verify brokers. */
  get certificate(): string {
    return this.#authority.certificate;
  }

  /**
   * Returns a certificate for brokers. Clusters with the same hosts share it.
   * @param hosts the names and IP addresses under which clients connect to the brokers
   */
  issueForBrokers(hosts: readonly string[]): Promise<KeyPair> {
    const key = hosts.join();
    return getOrInsert(this.#brokerCertificates, key, () => this.#issueForBrokers(hosts));
  }

  /** Issues a certificate with the name `CN=user`. */
  async issueForUser(user: string): Promise<KeyPair> {
    return (await import('./authority.ts')).issueClientCertificate(this.#authority, user, this.#now);
  }

  async #issueForBrokers(hosts: readonly string[]): Promise<KeyPair> {
    const { issueBrokerCertificate } = await import('./authority.ts');
    const { privateKey: key, publicKey } = createKey();
    return { key, certificate: await issueBrokerCertificate(this.#authority, { brokerId: undefined, hosts, publicKey }, this.#now) };
  }
}
