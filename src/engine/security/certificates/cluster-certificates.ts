import { X509Certificate } from 'node:crypto';
import type { Clock } from '#platform';
import { KafkaError, type RequestOf, type ResponseInput } from '#protocol';
import type { alterCertificates, describeCertificates } from '#protocol/extensions/certificates.ts';
import { anonymous, type ClientConnection } from '#transport';
import { Semaphore } from '#util';
import type { CertificateRequest } from './authority.ts';
import { type CertificateProof, createProof, verifyProof } from './certificate-proof.ts';
import { authorityIdOf, createKey, formatKey, type NewKey, parseCertificates, parseKeys } from './keys.ts';
import { brokerIdIn } from './names.ts';
import type { Authority, IssuedCertificate, SecurityFiles } from './security-files.ts';

type Change = RequestOf<typeof alterCertificates>;

/** How long running requests may take to finish before a connection is closed because its CA was retired. */
const drainTimeoutMs = 2_000;

export interface ClusterCertificatesOptions {
  readonly clock: Pick<Clock, 'after'>;
  readonly files: SecurityFiles;
  readonly brokerId: number;
  /** The names and addresses under which clients connect to this broker now. */
  hosts(): readonly string[];
}

/**
 * The certificates of a running broker in a cluster with its own CA (`--secure`). Decides which connections come from brokers, and carries
 * out the steps of a rotation. Each step is safe to repeat, and the cluster works after any of them. See docs/internals/security.md.
 */
export class ClusterCertificates {
  readonly files: SecurityFiles;
  readonly #options: ClusterCertificatesOptions;
  readonly #listeners: (() => Promise<void> | void)[] = [];
  /** The connections of other brokers, with the id of the CA that has issued their certificate. */
  readonly #connections = new Map<ClientConnection, string>();
  #authorities: readonly Authority[];
  /** The private key for this broker's next certificate. The key exists only in memory until that certificate is installed. */
  #nextKey: NewKey | undefined;
  readonly #changes = new Semaphore(1);

  constructor(options: ClusterCertificatesOptions) {
    this.files = options.files;
    this.#options = options;
    this.#authorities = options.files.authorities();
  }

  /** Calls `listener` after each change of the files. The change is complete when the listener is done. */
  onChange(listener: () => Promise<void> | void): void {
    this.#listeners.push(listener);
  }

  /** Creates the proof with which this broker authenticates on one TLS connection to another broker. */
  prove(channelBinding: Buffer): CertificateProof {
    return createProof(this.files.find('keyStore') ?? '', channelBinding);
  }

  /**
   * Authenticates a connection as a broker by its certificate. The result is valid until the certificate's CA is retired. A login or an
   * entry in `super.users` is not enough.
   * @throws KafkaError SASL_AUTHENTICATION_FAILED unless a trusted CA issued the certificate for this broker id
   */
  acceptBroker(brokerId: number, proof: CertificateProof | undefined, connection: ClientConnection): void {
    const { channelBinding } = connection;
    const verified = proof && channelBinding && verifyProof(proof, channelBinding, this.#authorities);
    if (verified === 'wrong signature')
      throw refusal('its certificate is valid, but it has not signed this TLS connection. A proxy between brokers must pass TLS through');
    const { x509, issuer } = verified ?? {};
    const owner = x509 && brokerIdIn(x509);
    if (issuer === undefined || owner === undefined)
      throw refusal(
        'it has no broker certificate of the current CA. If one of the two brokers has missed `cluster rotate-ca`, it needs a new token in --join=FILE',
      );
    if (owner !== brokerId) throw refusal(`its certificate belongs to broker ${owner}`);
    this.#connections.set(connection, issuer.id);
    connection.onClose(() => this.#connections.delete(connection));
  }

  /** The id of the CA whose certificate has authenticated the connection of a broker; undefined for other connections. */
  authorityIdOf(connection: ClientConnection): string | undefined {
    return this.#connections.get(connection);
  }

  async describe(): Promise<ResponseInput<typeof describeCertificates>> {
    const [, sent] = this.files.chain();
    const { hosts, publicKey } = this.#request();
    return {
      errorCode: 'NONE',
      brokerId: this.#options.brokerId,
      authorities: await this.files.describeAuthorities(),
      issuerId: this.files.issuerOf()?.id ?? '',
      isCrossSigned: sent !== undefined && !sent.verify(sent.publicKey),
      hosts: [...hosts],
      nextPublicKey: publicKey,
    };
  }

  /**
   * Carries out one step of a rotation.
   * @throws KafkaError INVALID_REQUEST if the step would cut this broker off, or if another command has changed the CAs in the meantime
   */
  alter(change: Change): Promise<void> {
    return this.#change(async () => {
      const authorities = this.files.authorities();
      if (authorities.map(({ id }) => id).join() !== change.expectedAuthorityIds.join())
        throw invalidStep('another command has changed the CAs of this broker');
      if (change.step === 'trust') await this.#trust(change, authorities);
      else if (change.step === 'install') await this.#install({ chain: change.certificates, ticketSecret: change.secret });
      else if (change.step === 'retire') await this.files.trust([this.#requireNewest(authorities)]);
      else if (change.step === 'finish') await this.#removeCrossSignature(this.#requireNewest(authorities));
      else throw invalidStep('the step is unknown');
    });
  }

  /** Explains why this broker needs a new certificate; undefined if it needs none. The text is a clause for the end of a message. */
  explainRenewal(): string | undefined {
    return this.files.explainRenewal(this.#options.brokerId, this.#options.hosts());
  }

  /**
   * Gets a new certificate from the CA that issued the current one. If this broker has the key of the CA, it issues the certificate itself.
   * @param ask asks another broker for the certificate; returns undefined if no broker can issue it
   * @returns whether the certificate was replaced
   */
  renew(ask: (authorityId: string, request: CertificateRequest) => Promise<IssuedCertificate | undefined>): Promise<boolean> {
    return this.#change(async () => {
      const { id, key } = this.files.issuerOf()!;
      const issued = await (key === undefined ? ask(id, this.#request()) : this.files.issue(id, this.#request()));
      if (issued !== undefined) await this.#install(issued);
      return issued !== undefined;
    });
  }

  /** Runs `work` after all earlier changes of the files, and before later ones. */
  inOrder<T>(work: () => Promise<T>): Promise<T> {
    return this.#changes.run(work);
  }

  #change<T>(work: () => Promise<T>): Promise<T> {
    return this.inOrder(async () => {
      const result = await work();
      this.#authorities = this.files.authorities();
      const retired = [...this.#connections].filter(([, issuerId]) => !this.#authorities.some(({ id }) => id === issuerId));
      const closed = Promise.all(retired.map(([connection]) => this.#close(connection)));
      for (const listener of this.#listeners) await listener();
      await closed;
      return result;
    });
  }

  /**
   * Closes a connection after its pending responses are sent, or after a timeout. The timeout ends waiting Fetch requests, which would
   * otherwise return records written after the CA rotation. This includes fetches inside an Envelope request and fetches of the metadata
   * log.
   */
  async #close(connection: ClientConnection): Promise<void> {
    connection.principal = anonymous;
    connection.login = { principal: anonymous, whyInvalid: () => 'The CA of the certificate was replaced' };
    const timer = this.#options.clock.after(drainTimeoutMs, () => connection.destroy());
    connection.closeAfterResponses();
    await new Promise<void>((resolve) => connection.onClose(resolve));
    timer.cancel();
  }

  #request(): CertificateRequest {
    this.#nextKey ??= createKey();
    return { brokerId: this.#options.brokerId, hosts: this.#options.hosts(), publicKey: this.#nextKey.publicKey };
  }

  /** Adds a CA to this broker's trusted CAs, as the newest CA. */
  async #trust({ certificates, secret }: Change, authorities: readonly Authority[]): Promise<void> {
    const x509 = parsed(() => new X509Certificate(certificates));
    const [key] = parsed(() => parseKeys(secret));
    if (!x509.ca || (key !== undefined && !x509.checkPrivateKey(key))) throw invalidStep('the certificate or the key is not that of a CA');
    const known = authorities.find(({ id }) => id === authorityIdOf(x509));
    if (known === undefined && this.files.hasTrusted(authorityIdOf(x509))) throw invalidStep('an earlier rotation has retired this CA');
    const added = { certificate: x509.toString(), key: key === undefined ? known?.key : formatKey(key) };
    await this.files.trust([...authorities.filter((authority) => authority !== known), added]);
  }

  async #install(issued: IssuedCertificate): Promise<void> {
    const [own] = parsed(() => parseCertificates(issued.chain));
    const { privateKey = '' } = this.#nextKey ?? {};
    if (own === undefined || this.files.issuerOf(own) === undefined)
      throw invalidStep('this broker does not trust the CA of the certificate');
    if (brokerIdIn(own) !== this.#options.brokerId || !parseKeys(privateKey).some((key) => own.checkPrivateKey(key)))
      throw invalidStep('the certificate is for another broker, or this broker has restarted in the meantime');
    await this.files.install(privateKey, issued);
    this.#nextKey = undefined;
  }

  async #removeCrossSignature({ certificate }: Authority): Promise<void> {
    const [privateKey, issued] = this.files.installed()!;
    await this.files.install(privateKey, { ...issued, chain: `${this.files.chain()[0]}${certificate}` });
  }

  /** Returns the newest CA. @throws KafkaError INVALID_REQUEST if this broker has no certificate from that CA yet */
  #requireNewest(authorities: readonly Authority[]): Authority {
    const newest = authorities.at(-1)!;
    if (this.files.issuerOf()?.id !== newest.id) throw invalidStep('this broker has no certificate of the new CA yet');
    return newest;
  }
}

function parsed<T>(parse: () => T): T {
  try {
    return parse();
  } catch {
    throw invalidStep('a certificate or key is not valid PEM');
  }
}

function invalidStep(reason: string): KafkaError {
  return new KafkaError('INVALID_REQUEST', reason);
}

function refusal(reason: string): KafkaError {
  return new KafkaError('SASL_AUTHENTICATION_FAILED', reason);
}
