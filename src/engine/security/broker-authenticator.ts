import { type Address, ignoreError, isIpAddress, isSameAddress, type Logger, LogLimiter, type PeerCertificate } from '#platform';
import { brokerMechanism, KafkaError } from '#protocol';
import {
  type AddressError,
  brokerPrincipal,
  type ClientConnection,
  type Peer,
  type Principal,
  unknownHostAdvice,
  usesSasl,
  usesTls,
} from '#transport';
import { BoundedMap, InFlight } from '#util';
import {
  type AssertedIdentity,
  type BrokerName,
  decodeBrokerMessage,
  encodeBrokerMessage,
  hashSecret,
  type IdentityQuestion,
} from './broker-messages.ts';
import type { Admission, JoinRequest } from './certificates/admission.ts';
import type { ClusterCertificates } from './certificates/cluster-certificates.ts';
import { IdentityQuestions, type IdentityQuestionsOptions } from './identity-questions.ts';

/**
 * Maximum number of asserted addresses to which this broker connects at the same time. The limit is needed because a client can assert any
 * address.
 */
const maxPendingAddresses = 64;
const maxConfirmedIdentities = 1_000;
/**
 * Log a warning only after a broker has been unreachable for this long. A broker that starts on a busy machine may not respond at first.
 */
const unreachableWarningDelayMs = 10_000;
const maxUnreachableBrokers = 1_000;
/** The extended key usages serverAuth and anyExtendedKeyUsage. */
const serverKeyUsages = ['1.3.6.1.5.5.7.3.1', '2.5.29.37.0'];

export interface BrokerAuthenticatorOptions extends IdentityQuestionsOptions {
  readonly log: Logger;
  /** Names of the inter-broker listeners. No other listener offers the inter-broker SASL mechanism. */
  readonly listeners: ReadonlySet<string>;
  /** Whether an SSL listener has `ssl.client.auth=none`, so that all its clients are anonymous. Default: false for all listeners. */
  ignoresCertificates?(listenerName: string): boolean;
  /** Principals such as `User:CN=kafka-1,O=Example`. Default: none. */
  readonly superUsers?: Pick<ReadonlySet<string>, 'has'>;
  /** Whether all users have full access, because there is no authorizer. Default: false. */
  readonly allowsAllUsers?: boolean;
  /** The addresses in `--peers`. */
  readonly peers: readonly Address[];
  /**
   * Whether a connecting broker must have an address in `peers`, in the metadata or in the voter set. Applies only if a call-back is the
   * only proof of the broker's identity. A cluster with ACLs needs this restriction. Otherwise, any client that can listen on a port could
   * act as a broker and get full access.
   */
  readonly requiresKnownAddress?: boolean;
  /**
   * Whether to accept an asserted identity without a call-back, on a listener without logins. This is for controller-only nodes, which may
   * be unable to call a broker back. They lack the certificates and settings of the brokers' listeners. Default: false.
   */
  needsNoCallBack?(brokerId: number, connection: ClientConnection): boolean;
  /** The addresses of a broker in the metadata and in the voter set. */
  addressesOf(brokerId: number): readonly Address[];
  /**
   * Set if the cluster has its own CA (`--secure`). On a TLS connection, only a certificate of this CA can then prove the identity of a
   * broker.
   */
  readonly certificates?: Pick<ClusterCertificates, 'acceptBroker'> | undefined;
  /** Admits new brokers that have a join token. */
  readonly admission?: Admission | undefined;
}

/** The response to a message of the inter-broker SASL mechanism. */
export interface BrokerResponse {
  readonly authBytes: Buffer;
  /** Set if an asserted identity still needs a login as its proof. */
  readonly login?: RequiredLogin;
}

/** A login that the connecting broker must complete with its next messages. */
export interface RequiredLogin {
  readonly mechanism: string;
  /**
   * Checks the user who has logged in, and returns the principal of the asserted broker.
   * @throws KafkaError SASL_AUTHENTICATION_FAILED if the user is not a broker
   */
  accept(user: Principal): Principal;
  /**
   * Finds a known broker address at which a broker confirms the asserted identity. This does not authenticate the connection. It only gives
   * a real broker its own login queue, so that password guesses from the same machine cannot block its login.
   */
  findSender(): Promise<Address | undefined>;
}

/**
 * Authenticates other brokers of the cluster. A connecting broker asserts an id and an address. The listener decides what proves them:
 * - In a cluster with its own CA, a signature with the key of the broker's certificate.
 * - With `ssl.client.auth`, the certificate of a broker.
 * - With SASL, the login of a broker.
 * - On a listener without logins, a call-back. This broker connects to the asserted address, and asks whether the secret was
 *   sent from there to this broker. That only proves that the sender can listen on the address, so it never replaces a certificate or a
 *   login.
 *
 * See docs/internals/security.md.
 */
export class BrokerAuthenticator {
  readonly #options: BrokerAuthenticatorOptions;
  readonly #questions: IdentityQuestions;
  /**
   * Asks peers for their broker ids. These requests are queued separately from call-backs, because this broker needs the ids to answer
   * call-backs.
   */
  readonly #idQuestions: IdentityQuestions;
  /** Connections that have selected the inter-broker SASL mechanism. */
  readonly #selected = new WeakSet<ClientConnection>();
  /** Confirmed identities, by broker id and hash of the secret. */
  readonly #confirmed = new BoundedMap<string, AssertedIdentity>(maxConfirmedIdentities);
  readonly #pending = new InFlight<void>();
  /** For each asserted broker id, the monotonic time at which a call-back to that broker first failed. */
  readonly #unreachableSince = new BoundedMap<number, number>(maxUnreachableBrokers);
  readonly #refusals: LogLimiter;

  constructor(options: BrokerAuthenticatorOptions) {
    this.#options = options;
    this.#refusals = new LogLimiter(options.clock);
    this.#questions = new IdentityQuestions(options);
    this.#idQuestions = new IdentityQuestions(options);
  }

  /**
   * Handles the mechanism in a SaslHandshake request. Returns false if it is not the inter-broker mechanism, or if the listener is only for
   * clients.
   */
  selectMechanism(mechanism: string, connection: ClientConnection): boolean {
    if (mechanism !== brokerMechanism || !this.#options.listeners.has(connection.listener.name)) return false;
    this.#selected.add(connection);
    return true;
  }

  hasSelectedMechanism(connection: ClientConnection): boolean {
    return this.#selected.has(connection);
  }

  /**
   * Handles the bytes of a SaslAuthenticate request. Once its identity is proven, the connection has the principal of the broker.
   * @throws KafkaError SASL_AUTHENTICATION_FAILED
   */
  async authenticate(bytes: Buffer, connection: ClientConnection): Promise<BrokerResponse> {
    const message = decodeBrokerMessage(bytes);
    if ('secretHashes' in message) return { authBytes: await this.#answer(message) };
    if ('joinToken' in message) return { authBytes: await this.#admit(message, connection) };
    try {
      if (this.#isOwnConnection(message) || this.#hasBrokerCertificate(message, connection)) this.#confirmed.set(keyOf(message), message);
      else if (!this.#hasNoLogins(connection)) return this.#requireLogin(message, connection);
      else if (!this.#options.needsNoCallBack?.(message.brokerId, connection)) await this.#verifyByCallBack(message, connection);
    } catch (error) {
      this.#logRefusal(message, connection, error as Error);
      throw error;
    }
    this.#unreachableSince.delete(message.brokerId);
    connection.principal = brokerPrincipal(message.brokerId);
    return { authBytes: Buffer.alloc(0) };
  }

  /** Whether a broker has this address, according to the metadata, the voter set or its authentication. */
  isAddressOf(brokerId: number, address: Address): boolean {
    if (this.#options.addressesOf(brokerId).some((known) => isSameAddress(known, address))) return true;
    return [...this.#confirmed.values()].some((identity) => identity.brokerId === brokerId && isSameAddress(identity.address, address));
  }

  /** Responds to a new broker with its certificate and the addresses of the cluster. @throws KafkaError SASL_AUTHENTICATION_FAILED */
  async #admit(request: JoinRequest, { listener, remote }: ClientConnection): Promise<Buffer> {
    const { admission } = this.#options;
    if (admission === undefined || !usesTls(listener)) throw refusal('this broker does not admit others, because it has no CA');
    return encodeBrokerMessage(await admission.admit(request, remote.host));
  }

  async #answer({ secretHashes, receiver }: IdentityQuestion): Promise<Buffer> {
    const { brokerId, credentials } = this.#options;
    const created = new Set(secretHashes.filter((hash) => credentials.receiverOf(hash) !== undefined));
    const confirmed: string[] = [];
    for (const hash of created) if (await this.#hasSent(hash, receiver)) confirmed.push(hash);
    return encodeBrokerMessage({ brokerId, confirmed });
  }

  /**
   * Whether this broker has sent the secret with this hash to the given receiver. Checking the receiver prevents replays. Any program that
   * this broker connects to gets a secret, and could present it to another broker.
   */
  async #hasSent(secretHash: string, { brokerId, address }: BrokerName): Promise<boolean> {
    const { addressesOf, credentials, peers } = this.#options;
    const sentTo = credentials.receiverOf(secretHash);
    if (sentTo === undefined) return false;
    if ([address, ...addressesOf(brokerId)].some((known) => isSameAddress(known, sentTo))) return true;
    // Ask the broker at this address for its id, because an address in `peers` may be an alias, a forwarded port or a controller listener.
    // Trust the answer, because the operator has configured the address.
    if (!peers.some((peer) => isSameAddress(peer, sentTo))) return false;
    const { answer } = await this.#idQuestions.ask({ id: 'anyone', address: sentTo });
    return answer?.brokerId === brokerId;
  }

  #isOwnConnection(identity: AssertedIdentity): boolean {
    const { brokerId, credentials } = this.#options;
    return identity.brokerId === brokerId && credentials.isOwnConnectionSecret(hashSecret(identity.secret));
  }

  #hasNoLogins({ listener }: ClientConnection): boolean {
    return (
      listener.protocol === 'PLAINTEXT' || (listener.protocol === 'SSL' && this.#options.ignoresCertificates?.(listener.name) === true)
    );
  }

  /**
   * Whether the connection has the certificate of a broker.
   * @throws KafkaError SASL_AUTHENTICATION_FAILED if the cluster has its own CA and a TLS connection lacks such a certificate. Nothing else
   * can prove the identity in that case
   */
  #hasBrokerCertificate({ brokerId, proof }: AssertedIdentity, connection: ClientConnection): boolean {
    const { certificateUser, listener, peerCertificate } = connection;
    const { certificates, credentials, superUsers } = this.#options;
    if (!usesTls(listener)) return false;
    if (certificates !== undefined) {
      certificates.acceptBroker(brokerId, proof, connection);
      return true;
    }
    if (peerCertificate === undefined || !isForServers(peerCertificate)) return false;
    if (!usesSasl(listener)) return certificateUser !== undefined && this.#hasFullAccess(certificateUser);
    // On a SASL listener, accept a certificate only if this broker has no login configured for the listener. Apache Kafka always has such a
    // login, and ignores certificates on SASL listeners. Do not apply the principal mapping rules, because they could map the certificate
    // to a user with a password.
    return !credentials.logins.has(listener.name) && superUsers?.has(`User:${peerCertificate.distinguishedName}`) === true;
  }

  /**
   * Whether a user already has full access, and so gains nothing by acting as a broker. ACLs do not count, because brokers must connect to
   * each other before they can read the ACLs.
   */
  #hasFullAccess(user: string): boolean {
    const { allowsAllUsers = false, superUsers } = this.#options;
    return allowsAllUsers || superUsers?.has(`User:${user}`) === true;
  }

  /** @throws KafkaError SASL_AUTHENTICATION_FAILED if the listener has no logins, or the broker offers none */
  #requireLogin(identity: AssertedIdentity, connection: ClientConnection): BrokerResponse {
    const { listener } = connection;
    if (!usesSasl(listener) || !Object.hasOwn(identity.logins, listener.name))
      throw refusal(explainMissingProof(connection, this.#options.credentials.logins.has(listener.name)));
    const accept = (user: Principal): Principal => {
      if (user.name !== this.#options.credentials.logins.get(listener.name)?.account?.user && !this.#hasFullAccess(user.name)) {
        const error = refusal(`the user ${user.name} is not a broker. If it is, add User:${user.name} to super.users`);
        this.#logRefusal(identity, connection, error);
        throw error;
      }
      this.#confirmed.set(keyOf(identity), identity);
      return brokerPrincipal(identity.brokerId);
    };
    const login = { mechanism: identity.logins[listener.name]!, accept, findSender: () => this.#findSender(identity) };
    return { authBytes: encodeBrokerMessage({ listener: listener.name }), login };
  }

  #findSender({ brokerId, secret }: AssertedIdentity): Promise<Address | undefined> {
    const secretHash = hashSecret(secret);
    const answers = [...this.#options.addressesOf(brokerId), ...this.#options.peers].map(async (address) => {
      const { answer } = await this.#questions.ask(this.#peerAt(address, brokerId), secretHash);
      if (answer?.brokerId !== brokerId || !answer.confirmed.includes(secretHash)) throw refusal('this address denies the identity');
      return address;
    });
    return Promise.any(answers).catch(ignoreError);
  }

  /** @throws KafkaError SASL_AUTHENTICATION_FAILED if the broker at the asserted address did not assert the identity */
  async #verifyByCallBack(identity: AssertedIdentity, { remote }: ClientConnection): Promise<void> {
    const secretHash = hashSecret(identity.secret);
    const key = keyOf(identity);
    if (this.#confirmed.has(key)) return;
    await this.#pending.join(() => this.#confirm(identity, secretHash, remote), key);
    this.#confirmed.set(keyOf(identity), identity);
  }

  async #confirm(identity: AssertedIdentity, secretHash: string, remote: Address): Promise<void> {
    const { brokerId, address } = identity;
    const { brokerId: ownId, credentials, peers } = this.#options;
    if (brokerId === ownId && (await this.#hasSent(secretHash, { brokerId, address: credentials.advertised }))) return;
    const known = this.#options.addressesOf(brokerId);
    if (![...known, ...peers].some((other) => isSameAddress(other, address))) {
      if (this.#options.requiresKnownAddress) {
        // Accept the broker if it is found at an address in `peers`. That address may be its controller listener, while the asserted
        // identity names its inter-broker listener.
        if ((await this.#findSender(identity)) !== undefined) return;
        throw refusal(
          'this broker has ACLs, so it accepts brokers without a login only from known addresses: add the address to controller.quorum.voters or --peers',
        );
      }
      for (const other of known) {
        const { answer } = await this.#questions.ask({ id: brokerId, address: other }, secretHash);
        if (answer?.brokerId !== brokerId) continue;
        if (answer.confirmed.includes(secretHash)) return;
        throw refusal(`broker ${brokerId} is running at ${other.host}:${other.port}: each broker needs a unique id`);
      }
      if (this.#questions.pendingAddresses >= maxPendingAddresses) throw refusal('too many unknown addresses are being checked');
    }
    const peer = this.#peerAt(address, brokerId);
    const { answer, error } = await this.#questions.ask(peer, secretHash);
    const hasNoAddress = error?.problem === 'unknown host' || error?.problem === 'failed lookup';
    if (hasNoAddress && (await this.#confirmsWithoutName(identity, peer, remote))) return;
    if (answer === undefined)
      throw new UnreachableError(`broker ${ownId} cannot connect back to ${address.host}:${address.port}: ${explainUnreachable(error)}`);
    if (answer.brokerId !== brokerId || !answer.confirmed.includes(secretHash))
      throw refusal(
        `the broker at this address has not opened the connection: ${address.host}:${address.port} leads to another process; check DNS and --advertise`,
      );
  }

  /**
   * Verifies an asserted identity with a call-back to the broker's IP address instead of its host name. This avoids a deadlock in
   * Kubernetes, which may publish the host name only once the broker is ready. It grants no extra access: without `requiresKnownAddress`,
   * the broker could assert the IP address directly.
   */
  async #confirmsWithoutName({ listensOn, secret }: AssertedIdentity, peer: Peer, remote: Address): Promise<boolean> {
    // Fall back to the IP address only for brokers that are already cluster members. Otherwise, a new broker could join with a mistyped
    // host name that nobody can reach.
    if (peer.id === 'anyone' || this.#options.requiresKnownAddress || this.#questions.pendingAddresses >= maxPendingAddresses) return false;
    const isSpecific = isIpAddress(listensOn.host) && !['0.0.0.0', '::'].includes(listensOn.host);
    const via = { host: isSpecific ? listensOn.host : remote.host, port: listensOn.port };
    const { answer } = await this.#questions.ask(peer, hashSecret(secret), via);
    return answer?.brokerId === peer.id && answer.confirmed.includes(hashSecret(secret));
  }

  /**
   * Returns the peer to connect to at an address. If the metadata or the voter set lists this address for `brokerId`, the peer must have
   * that id. Otherwise, any broker id is accepted.
   */
  #peerAt(address: Address, brokerId: number): Peer {
    return { id: this.#options.addressesOf(brokerId).some((known) => isSameAddress(known, address)) ? brokerId : 'anyone', address };
  }

  #logRefusal({ brokerId, address }: AssertedIdentity, { remote }: ClientConnection, error: Error): void {
    const { log } = this.#options;
    if (error instanceof UnreachableError && !this.#isUnreachableForLong(brokerId)) return;
    if (!this.#refusals.admit(remote.host)) return;
    log.warn({ brokerId, remote }, `cannot authenticate broker ${brokerId} at ${address.host}:${address.port}: ${error.message}`);
  }

  #isUnreachableForLong(brokerId: number): boolean {
    const now = this.#options.clock.monotonic();
    const since = this.#unreachableSince.get(brokerId);
    if (since !== undefined) return now - since >= unreachableWarningDelayMs;
    this.#unreachableSince.set(brokerId, now);
    return false;
  }
}

/**
 * Whether a certificate allows server authentication. A broker connects with the certificate of its listener, so it never has a client-only
 * certificate.
 */
function isForServers({ x509 }: PeerCertificate): boolean {
  const usages: readonly string[] | undefined = x509.keyUsage;
  return usages === undefined || usages.some((usage) => serverKeyUsages.includes(usage));
}

function explainMissingProof({ certificateUser, listener, peerCertificate }: ClientConnection, hasOwnLogin: boolean): string {
  if (hasOwnLogin || !usesTls(listener))
    return `the listener ${listener.name} requires a login, but the connecting broker has none: set sasl.mechanism.inter.broker.protocol or sasl.mechanism.controller.protocol, and add username and password to sasl.jaas.config`;
  if (peerCertificate === undefined)
    return 'the connecting broker has no certificate that this broker trusts: check ssl.keystore.location and ssl.truststore.location';
  const name = peerCertificate.distinguishedName;
  if (!isForServers(peerCertificate))
    return `the certificate ${name} does not belong to a broker: it lacks the extended key usage serverAuth`;
  return `the certificate ${name} does not belong to a broker. If it does, add User:${usesSasl(listener) ? name : certificateUser} to super.users`;
}

function explainUnreachable(error: AddressError | undefined): string {
  if (error === undefined) return 'check the advertised host and port';
  return error.problem === 'unknown host' ? `${error.message} (${unknownHostAdvice})` : error.message;
}

function keyOf({ brokerId, secret }: AssertedIdentity): string {
  return `${brokerId} ${hashSecret(secret)}`;
}

/** The broker at an asserted address did not respond. */
class UnreachableError extends KafkaError {
  constructor(reason: string) {
    super('SASL_AUTHENTICATION_FAILED', reason);
  }
}

function refusal(reason: string): KafkaError {
  return new KafkaError('SASL_AUTHENTICATION_FAILED', reason);
}
