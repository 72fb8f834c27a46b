import { invalidCredentials, loginError, type SaslServer, type SaslStep, userPrincipal } from './sasl-server.ts';
import type { ValidToken } from './token-validator.ts';

const mechanism = 'OAUTHBEARER';
const separator = '\u0001';

/**
 * OAUTHBEARER (RFC 7628): the client sends an access token. After an invalid token, the broker sends an error as JSON. The client confirms
 * it with one byte, and then gets the SASL error.
 */
export class OAuthServer implements SaslServer {
  readonly #validate: (token: string) => Promise<ValidToken | undefined>;
  #error: string | undefined;

  constructor(validate: (token: string) => Promise<ValidToken | undefined>) {
    this.#validate = validate;
  }

  async step(bytes: Buffer): Promise<SaslStep> {
    if (this.#error !== undefined) throw loginError(this.#error);
    const { authorizationId, token } = parseMessage(bytes.toString());
    const valid = await this.#validate(token);
    if (valid === undefined) {
      this.#error = '{"status":"invalid_token"}';
      return { response: Buffer.from(this.#error) };
    }
    const { subject, expiresAt } = valid;
    if (authorizationId !== '' && authorizationId !== subject)
      throw loginError(
        `Authentication failed: Client requested an authorization id (${authorizationId}) that is different from the token's principal name (${subject})`,
      );
    return { response: Buffer.alloc(0), user: { principal: userPrincipal(subject) }, expiresAt };
  }
}

/** Parses `n,a=USER,` and the fields after it. One field is `auth=Bearer TOKEN`. Kafka's clients can send more fields (extensions). */
function parseMessage(message: string): { authorizationId: string; token: string } {
  const [header = '', ...fields] = message.split(separator);
  const [, authorizationId = ''] = /^n,(?:a=([^,]+))?,$/.exec(header) ?? [undefined, undefined];
  const scheme = fields.find((field) => field.startsWith('auth='));
  const [, token] = /^auth=bearer +([\w.~+/=-]+)$/i.exec(scheme ?? '') ?? [];
  if (!/^n,(?:a=[^,]+)?,$/.test(header) || token === undefined) throw invalidCredentials(mechanism);
  return { authorizationId: authorizationId.replaceAll('=2C', ',').replaceAll('=3D', '='), token };
}
