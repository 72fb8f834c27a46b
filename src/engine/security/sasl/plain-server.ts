import { type LoginLimits, loginError, type SaslServer, type SaslStep, type ScheduleDerivation, type VerifiedUser } from './sasl-server.ts';

type VerifyPassword = (user: string, password: string, schedule: ScheduleDerivation) => Promise<VerifiedUser | undefined>;

/** PLAIN (RFC 4616): the client sends its user name and password. The error messages are those of Apache Kafka. */
export class PlainServer implements SaslServer {
  readonly #limits: LoginLimits;
  readonly #verify: VerifyPassword;

  constructor(options: { limits: LoginLimits; verify: VerifyPassword }) {
    this.#limits = options.limits;
    this.#verify = options.verify;
  }

  async step(bytes: Buffer): Promise<SaslStep> {
    const tokens = bytes.toString().split('\0', 4);
    if (tokens.length !== 3) throw loginError(`Invalid SASL/PLAIN response: expected 3 tokens, got ${tokens.length}`);
    const [authorizationId, user, password] = tokens as [string, string, string];
    if (user === '') throw loginError('Authentication failed: username not specified');
    if (password === '') throw loginError('Authentication failed: password not specified');
    this.#limits.onUser(user);
    const verified = await this.#limits.run({ user, password }, (schedule) => this.#verify(user, password, schedule));
    if (verified === undefined) throw loginError('Authentication failed: Invalid username or password');
    if (authorizationId !== '' && authorizationId !== user)
      throw loginError('Authentication failed: Client requested an authorization id that is different from username');
    return { response: Buffer.alloc(0), user: verified };
  }
}
