import type { JWTPayload, JWTVerifyOptions } from 'jose';
import { type Clock, type Disk, type Logger, LogLimiter } from '#platform';
import { KafkaError } from '#protocol';
import type { TokenSettings } from './sasl-settings.ts';
import { SigningKeys } from './signing-keys.ts';

export interface ValidToken {
  readonly subject: string;
  /** Wall-clock time in milliseconds. */
  readonly expiresAt: number;
}

/** Validates OAuth access tokens (JWT) as Apache Kafka does: signature, expiry, issuer and audience. */
export class TokenValidator {
  readonly #settings: TokenSettings;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #rejections: LogLimiter;
  /** Undefined if tokens need no signature. */
  readonly #keys: SigningKeys | undefined;

  constructor(options: { settings: TokenSettings; clock: Clock; disk: Disk; log: Logger }) {
    this.#settings = options.settings;
    this.#clock = options.clock;
    this.#log = options.log;
    this.#rejections = new LogLimiter(options.clock);
    const { keysUrl: url, keysRefreshMs: refreshMs, jaasOptions } = options.settings;
    this.#keys = url === undefined ? undefined : new SigningKeys({ ...options, url, refreshMs, jaasOptions });
  }

  /**
   * Returns undefined if the token is invalid, and logs the reason. The log never contains the token.
   * @throws KafkaError BROKER_NOT_AVAILABLE if the identity provider has not responded since the broker started, or if `signal` aborts
   */
  async validate(token: string, signal?: AbortSignal): Promise<ValidToken | undefined> {
    try {
      return this.#readClaims(await this.#verify(token, signal));
    } catch (error) {
      if (error instanceof KafkaError) throw error;
      const { message } = error as Error;
      if (this.#rejections.admit(message)) this.#log.warn({}, `rejected an access token: ${message}`);
      return undefined;
    }
  }

  async #verify(token: string, signal: AbortSignal | undefined): Promise<JWTPayload> {
    const { clockSkewSeconds, expectedIssuer, expectedAudience } = this.#settings;
    const options: JWTVerifyOptions = {
      clockTolerance: clockSkewSeconds,
      currentDate: new Date(this.#clock.now()),
      requiredClaims: ['exp', 'iat'],
      ...(expectedIssuer !== undefined && { issuer: expectedIssuer }),
      ...(expectedAudience.length > 0 && { audience: [...expectedAudience] }),
    };
    const { decodeProtectedHeader, errors, jwtVerify, UnsecuredJWT } = await import('jose');
    if (this.#keys === undefined) return UnsecuredJWT.decode(token, options).payload;
    const { kid } = decodeProtectedHeader(token);
    // Check the type before waiting for the keys, because parsed JSON can be many times larger than the token.
    if (kid !== undefined && typeof kid !== 'string') throw new Error('its key id is not a string');
    for await (const key of this.#keys.candidates(kid, signal)) {
      try {
        return (await jwtVerify(token, key, options)).payload;
      } catch (error) {
        // The library jose checks the claims only after it has verified the signature. So an error about a claim shows that this key has
        // signed the token. Any other error means that this is the wrong key.
        if (error instanceof errors.JWTClaimValidationFailed || error instanceof errors.JWTExpired) throw error;
      }
    }
    throw new Error('no key of the identity provider matches its signature');
  }

  #readClaims(claims: JWTPayload): ValidToken {
    const { subjectClaim, required, refusesClaims } = this.#settings;
    if (refusesClaims && (claims.iss ?? claims.aud) !== undefined)
      throw new Error('it has an issuer or an audience. Set sasl.oauthbearer.expected.issuer and sasl.oauthbearer.expected.audience');
    const missing = required?.scopes.find((scope) => !scopesOf(claims[required.claim]).includes(scope));
    if (missing !== undefined) throw new Error(`it lacks the scope "${missing}"`);
    const subject = claims[subjectClaim];
    if (typeof subject !== 'string' || subject.trim() === '') throw new Error(`its claim "${subjectClaim}" is missing`);
    return { subject: subject.trim(), expiresAt: claims.exp! * 1000 };
  }
}

/** Reads a claim with scopes: a list, or a text with spaces between them (RFC 8693). */
function scopesOf(claim: unknown): readonly unknown[] {
  return typeof claim === 'string' ? claim.split(' ') : Array.isArray(claim) ? claim : [];
}
