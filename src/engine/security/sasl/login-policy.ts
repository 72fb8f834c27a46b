import { minScramIterations, type ScramCredential, type ScramCredentialsImage, type ScramMechanism, scramSaltBytes } from '#metadata';
import type { Clock, Disk, Logger, Random } from '#platform';
import { type ListenerSecurity, usesTls } from '#transport';
import type { BrokerLogin } from '../broker-login.ts';
import { createScramCredential } from '../scram.ts';
import { OAuthServer } from './oauth-server.ts';
import { type Candidate, PasswordVerifier } from './password-verifier.ts';
import { PlainServer } from './plain-server.ts';
import type { LoginLimits, LoginSource, SaslServer, ScheduleDerivation, VerifiedUser } from './sasl-server.ts';
import type { SaslMechanism, SaslSettings } from './sasl-settings.ts';
import { ScramServer } from './scram-server.ts';
import { TokenValidator, type ValidToken } from './token-validator.ts';

export interface LoginPolicyOptions {
  readonly listener: ListenerSecurity;
  readonly settings: SaslSettings;
  /**
   * The credentials with which brokers log in on this listener. This user is verified against the password in the settings, not against the
   * metadata log. Brokers must log in to each other before they can read that log.
   */
  readonly brokerLogin?: BrokerLogin | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  readonly log: Logger;
  /** The SCRAM credentials of the cluster, as soon as this broker has read them. */
  credentials(source: LoginSource): Promise<ScramCredentialsImage>;
}

/**
 * Decides which passwords and tokens one SASL listener accepts, for both Kafka's protocol and HTTP. HTTP has no SASL mechanisms, so it
 * accepts exactly the credentials that some enabled mechanism would accept.
 */
export class LoginPolicy {
  readonly settings: SaslSettings;
  readonly #options: LoginPolicyOptions;
  readonly #passwords: PasswordVerifier;
  readonly #tokens: TokenValidator | undefined;
  #brokerCredential: Promise<ScramCredential> | undefined;

  constructor(options: LoginPolicyOptions) {
    const { listener, settings, log, brokerLogin } = options;
    this.settings = settings;
    this.#options = options;
    const staticUsers = new Map(settings.mechanisms.includes('PLAIN') ? settings.staticUsers : []);
    const account = brokerLogin?.sasl.mechanism === 'PLAIN' && settings.mechanisms.includes('PLAIN') ? brokerLogin.account : undefined;
    if (account !== undefined && !staticUsers.has(account.user)) staticUsers.set(account.user, account.password);
    this.#passwords = new PasswordVerifier({ random: options.random, staticUsers });
    this.#tokens = settings.tokens === undefined ? undefined : new TokenValidator({ ...options, settings: settings.tokens });
    if (settings.mechanisms.includes('PLAIN') && !usesTls(listener))
      log.warn({}, `clients of listener ${listener.name} can send passwords unencrypted, because it uses PLAIN without TLS`);
    if (settings.tokens !== undefined && settings.tokens.keysUrl === undefined)
      log.warn({}, `listener ${listener.name} accepts access tokens without a signature: every client can log in as every user`);
  }

  /** Starts a login. */
  createServer(mechanism: SaslMechanism, limits: LoginLimits, source: LoginSource): SaslServer {
    if (mechanism === 'PLAIN')
      return new PlainServer({ limits, verify: (user, password, schedule) => this.verifyPassword(user, password, schedule, source) });
    if (mechanism === 'OAUTHBEARER') return new OAuthServer((token) => this.validateToken(token, source));
    const { random, credentials } = this.#options;
    return new ScramServer({
      mechanism,
      random,
      limits,
      credentials: () => credentials(source),
      staticCredential: (user) => this.#findBrokerCredential(user, mechanism),
    });
  }

  /** Whether the settings have a user, who can log in without the metadata log. */
  get hasStaticUsers(): boolean {
    return this.#options.brokerLogin !== undefined || this.settings.staticUsers.size > 0;
  }

  /** Whether any enabled mechanism uses passwords. */
  get acceptsPasswords(): boolean {
    return this.settings.mechanisms.some((mechanism) => mechanism !== 'OAUTHBEARER');
  }

  /** Verifies a user's password. Returns undefined if no enabled SASL mechanism accepts it. */
  async verifyPassword(
    user: string,
    password: string,
    schedule: ScheduleDerivation,
    source: LoginSource,
  ): Promise<VerifiedUser | undefined> {
    return password === '' ? undefined : this.#passwords.verify(user, password, schedule, () => this.#credentialsOf(user, source));
  }

  async validateToken(token: string, { signal }: LoginSource): Promise<ValidToken | undefined> {
    return this.#tokens?.validate(token, signal);
  }

  /**
   * Returns the credentials that a password may match. PLAIN accepts all SCRAM credentials of the user. A SCRAM mechanism accepts only the
   * credential for that mechanism. If the user is the one that brokers log in as, SCRAM uses the credential from the settings instead.
   */
  async #credentialsOf(user: string, source: LoginSource): Promise<Candidate[]> {
    const { mechanisms } = this.settings;
    const stored = await this.#options.credentials(source);
    const candidates: Candidate[] = [];
    for (const mechanism of ['SCRAM-SHA-512', 'SCRAM-SHA-256'] as const) {
      const own = mechanisms.includes(mechanism) ? await this.#findBrokerCredential(user, mechanism) : undefined;
      if (own !== undefined) candidates.push({ mechanism, credential: own, isStatic: true });
      const credential = stored.get(user, mechanism);
      const isAccepted = mechanisms.includes('PLAIN') || (mechanisms.includes(mechanism) && own === undefined);
      if (credential !== undefined && isAccepted) candidates.push({ mechanism, credential, isStatic: false });
    }
    return candidates;
  }

  /** Returns the SCRAM credential of this broker's own login; undefined for other users and mechanisms. */
  #findBrokerCredential(user: string, mechanism: ScramMechanism): Promise<ScramCredential> | undefined {
    const { brokerLogin, random } = this.#options;
    if (brokerLogin?.sasl.mechanism !== mechanism || brokerLogin.account?.user !== user) return undefined;
    const { password } = brokerLogin.account;
    this.#brokerCredential ??= createScramCredential({
      password,
      mechanism,
      iterations: minScramIterations,
      salt: random.bytes(scramSaltBytes),
    });
    return this.#brokerCredential;
  }
}
