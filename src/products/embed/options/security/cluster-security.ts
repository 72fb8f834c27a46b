import type { ControlServerOptions } from '#http';
import type { AclOptions } from '#init';
import type { Random } from '#platform';
import { type Acl, brokerDistinguishedName, TestAuthority } from '#security';
import type { SecurityProtocol } from '#transport';
import { suggestNames } from '../../arguments/names.ts';
import { OptionError } from '../../arguments/option-error.ts';
import { readOptions } from '../read-set-up.ts';
import { type ClientMechanism, type ClientSettings, createClientSettings } from './client-settings.ts';
import { checkCertificateUser, type SecurityOptions } from './security-options.ts';

type Certificate = Awaited<ReturnType<TestAuthority['issueForUser']>>;

const clientMechanisms: readonly ClientMechanism[] = ['SCRAM-SHA-256', 'SCRAM-SHA-512', 'PLAIN', 'OAUTHBEARER'];
const passwordBytes = 16;
const tokenLifetimeSeconds = 3600;
const brokerUser = 'kafka-lite-broker';

/** All clusters of a process share a CA, because loading the library for certificates takes a while. */
let sharedAuthority: Promise<TestAuthority> | undefined;

/** Certificates, users and ACLs of a test cluster. Turns the `security` option into Kafka's broker settings and into client settings. */
export class ClusterSecurity {
  readonly #options: SecurityOptions;
  readonly #authority: TestAuthority | undefined;
  readonly #brokerCertificate: Certificate | undefined;
  readonly #userCertificates: ReadonlyMap<string, Certificate>;
  /** The password with which the brokers log in to each other if they have no certificate. */
  readonly #brokerPassword: string;

  /**
   * Creates the security setup of a test cluster.
   * @param parts.hosts the host names and addresses that clients connect to
   * @param parts.now the real time, which TLS uses to check the validity of certificates
   */
  static async create(
    options: SecurityOptions,
    { hosts, now, random }: { hosts: readonly string[]; now: number; random: Random },
  ): Promise<ClusterSecurity> {
    const { tls = true, users = {}, login } = options;
    const hasPasswords = login !== 'certificate';
    if (!hasPasswords) for (const user of Object.keys(users)) checkCertificateUser(user);
    if (tls) sharedAuthority ??= TestAuthority.create(now);
    const authority = tls ? await sharedAuthority : undefined;
    const certificates = Object.keys(hasPasswords ? {} : users).map(async (user) => [user, await authority!.issueForUser(user)] as const);
    return new ClusterSecurity(options, {
      authority,
      brokerCertificate: await authority?.issueForBrokers(hosts),
      userCertificates: new Map(await Promise.all(certificates)),
      brokerPassword: random.bytes(passwordBytes).toString('base64url'),
    });
  }

  private constructor(
    options: SecurityOptions,
    parts: {
      authority: TestAuthority | undefined;
      brokerCertificate: Certificate | undefined;
      userCertificates: ReadonlyMap<string, Certificate>;
      brokerPassword: string;
    },
  ) {
    this.#options = options;
    this.#authority = parts.authority;
    this.#brokerCertificate = parts.brokerCertificate;
    this.#userCertificates = parts.userCertificates;
    this.#brokerPassword = parts.brokerPassword;
  }

  get #usesSasl(): boolean {
    return this.#options.login !== 'certificate' && this.users.length > 0;
  }

  /** The security protocol of the brokers' listener. */
  get protocol(): SecurityProtocol {
    if (this.#authority === undefined) return this.#usesSasl ? 'SASL_PLAINTEXT' : 'PLAINTEXT';
    return this.#usesSasl ? 'SASL_SSL' : 'SSL';
  }

  /** Returns the security settings for the brokers, under Kafka's names. */
  brokerSettings(): Map<string, string> {
    const settings = new Map<string, string>();
    const add = (values: Readonly<Record<string, string>>) => {
      for (const [name, value] of Object.entries(values)) settings.set(name, value);
    };
    if (this.#authority !== undefined)
      add({
        'ssl.keystore.type': 'PEM',
        'ssl.keystore.certificate.chain': this.#brokerCertificate!.certificate,
        'ssl.keystore.key': this.#brokerCertificate!.key,
        'ssl.truststore.type': 'PEM',
        'ssl.truststore.certificates': this.#authority.certificate,
        'ssl.client.auth': this.#options.login === 'certificate' ? 'required' : 'requested',
        'ssl.principal.mapping.rules': 'RULE:^CN=([^,]+)$/$1/,DEFAULT',
        // Skip hostname verification between brokers, because the advertised host may be behind a port mapping.
        'ssl.endpoint.identification.algorithm': '',
      });
    if (this.#usesSasl)
      add({
        'sasl.enabled.mechanisms': clientMechanisms.join(','),
        'http.ticket.secret': 'secret of a test cluster',
        // Accepts unsigned tokens, as in Kafka's own development setup.
        'sasl.server.callback.handler.class':
          'org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler',
      });
    if (this.protocol === 'SASL_PLAINTEXT')
      add({
        'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
        'listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config': `org.apache.kafka.common.security.scram.ScramLoginModule required username="${brokerUser}" password="${this.#brokerPassword}";`,
      });
    if (this.#options.acls !== undefined) add({ 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' });
    return settings;
  }

  /** The principal in the certificates of the brokers. It must be in `super.users`. Undefined without TLS. */
  get brokerPrincipal(): string | undefined {
    return this.#authority === undefined ? undefined : `User:${brokerDistinguishedName}`;
  }

  /**
   * Refuses a user who has the name under which the brokers log in, because that name gives full access.
   * @param storedUsers the users with a password in the cluster's data
   * @throws OptionError
   */
  refuseBrokerName(storedUsers: readonly string[]): void {
    const name = this.#authority === undefined ? brokerUser : brokerDistinguishedName;
    if (this.#usesSasl && [...this.users, ...storedUsers].includes(name))
      throw new OptionError(`The user ${name} has the name of the brokers, and would get full access. Remove or rename that user.`);
  }

  /** @throws OptionError for an unknown user or mechanism */
  clientSettings(
    user: string | undefined,
    mechanism: ClientMechanism,
    cluster: { readonly brokers: readonly string[]; readonly httpUrl: string; now(): number },
  ): ClientSettings {
    const { users = {}, login } = this.#options;
    const names = Object.keys(users);
    if (user === undefined && names.length > 0)
      throw new OptionError(`The user is missing, and this cluster needs a login. Pass one of these users: ${names.join(', ')}.`);
    if (user !== undefined && !Object.hasOwn(users, user))
      throw new OptionError('user', user, 'not one of security.users', names.length === 0 ? undefined : suggestNames(user, names));
    if (!clientMechanisms.includes(mechanism))
      throw new OptionError('mechanism', mechanism, 'not supported', `Use ${clientMechanisms.join(', ')}`);
    return createClientSettings({
      brokers: cluster.brokers,
      httpUrl: cluster.httpUrl,
      protocol: this.protocol,
      ca: this.#authority?.certificate,
      certificate: user === undefined ? undefined : this.#userCertificates.get(user),
      sasl:
        user === undefined || login === 'certificate'
          ? undefined
          : { mechanism, user, password: users[user]!, createToken: () => createToken(user, cluster.now()) },
    });
  }

  /** The TLS settings and the logins for the control port. */
  get controlAccess(): Pick<ControlServerOptions, 'tls' | 'logins'> {
    const { users = {}, login } = this.#options;
    const tls = this.#authority && { ...this.#brokerCertificate!, authority: this.#authority.certificate };
    return { tls, logins: login === 'certificate' ? 'certificate' : this.#usesSasl ? new Map(Object.entries(users)) : undefined };
  }

  /** Names of all configured users. */
  get users(): string[] {
    return Object.keys(this.#options.users ?? {});
  }

  /** @throws OptionError */
  readAcls(acls: readonly AclOptions[]): readonly Acl[] {
    if (this.#options.acls === undefined)
      throw new OptionError('acls', acls, 'the cluster was started without ACLs', 'Add security: { acls: [] } to the options');
    return readOptions({ acls }, { allUsers: this.users }).acls;
  }
}

/** Creates an unsigned access token (JWT). @param now milliseconds since 1970 */
function createToken(subject: string, now: number): string {
  const issuedAt = Math.floor(now / 1000);
  const claims = { sub: subject, iat: issuedAt, exp: issuedAt + tokenLifetimeSeconds };
  return `${[{ alg: 'none' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')}.`;
}
