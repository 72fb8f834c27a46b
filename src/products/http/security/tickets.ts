import { createHash, generateKeySync } from 'node:crypto';
import type { Clock } from '#platform';
import { HttpProblem } from '../errors/problem.ts';

/** Permission to read some topics with the login of the user who requested the ticket. */
export interface Ticket {
  readonly topics: readonly string[];
  /** The Authorization header of the user. Undefined if the user needed none. */
  readonly authorization: string | undefined;
}

/** Maximum length of a ticket, because proxies limit the length of a URL. */
const maxTicketLength = 8_000;
/** Key id of tickets for clients that have not logged in. */
const openKeyId = 'open';

/**
 * Creates and reads tickets: encrypted tokens (JWE) with which browsers read topics, because EventSource cannot send an Authorization
 * header. A ticket contains the login of its user, so it becomes invalid if the user is removed or the password changes. All brokers of a
 * cluster have the same key, so a ticket is valid on each of them, and none has to store it.
 */
export class Tickets {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #secret: () => string | undefined;
  #randomKey: Uint8Array | undefined;
  /**
   * The key for tickets that contain no login. It need not be secret, because anyone can read the topics of such a ticket without it. All
   * brokers have the same key, even if no secret is configured.
   */
  readonly #openKey = hash('no login');

  /**
   * @param options.secret returns the secret that the brokers share. Without a secret, a ticket that contains a login is valid only in the
   * process that issued it
   */
  constructor(options: { readonly clock: Pick<Clock, 'now'>; readonly secret: () => string | undefined }) {
    this.#clock = options.clock;
    this.#secret = options.secret;
  }

  /** @param expiresAt milliseconds since 1970 @throws HttpProblem 400 if the ticket would be too long for a URL */
  async issue({ topics, authorization }: Ticket, expiresAt: number): Promise<string> {
    const { EncryptJWT } = await import('jose');
    const isOpen = authorization === undefined;
    const ticket = await new EncryptJWT({ topics, authorization })
      .setProtectedHeader({ alg: 'dir', enc: 'A256GCM', ...(isOpen && { kid: openKeyId }) })
      .setExpirationTime(Math.floor(expiresAt / 1000))
      .encrypt(isOpen ? this.#openKey : this.#key());
    if (ticket.length > maxTicketLength)
      throw new HttpProblem(
        400,
        'INVALID_REQUEST',
        'The ticket would be too long for a URL. Request a separate ticket for some of the topics.',
      );
    return ticket;
  }

  /** Decrypts a ticket. @throws HttpProblem 401 if it has expired or was not created by this cluster */
  async open(text: string): Promise<Ticket & { readonly expiresAt: number }> {
    const { jwtDecrypt } = await import('jose');
    try {
      const { payload, protectedHeader } = await jwtDecrypt(text, ({ kid }) => (kid === openKeyId ? this.#openKey : this.#key()), {
        currentDate: new Date(this.#clock.now()),
        requiredClaims: ['exp', 'topics'],
        keyManagementAlgorithms: ['dir'],
        contentEncryptionAlgorithms: ['A256GCM'],
      });
      const { topics, authorization } = payload;
      // Validate the fields, because anyone can use the non-secret key to create a ticket with any content.
      if (!isListOfStrings(topics) || (authorization !== undefined && typeof authorization !== 'string'))
        throw new TypeError('the ticket has other fields');
      // Reject a ticket that contains a login but uses the non-secret key. Anyone can forge such a ticket, and could use it to bypass the
      // limit on password guesses.
      if (authorization !== undefined && protectedHeader.kid === openKeyId) throw new TypeError('the ticket is forged');
      return { topics, authorization, expiresAt: payload.exp! * 1000 };
    } catch (error) {
      throw ticketError(
        (error as { code?: string }).code === 'ERR_JWT_EXPIRED'
          ? 'The ticket has expired. Request a new one with POST /v1/tickets.'
          : 'The ticket is incomplete, or another cluster created it. Set the same http.ticket.secret on all brokers, so that each accepts the tickets of the others.',
      );
    }
  }

  #key(): Uint8Array {
    const secret = this.#secret();
    if (secret !== undefined) return hash(`secret ${secret}`);
    this.#randomKey ??= generateKeySync('hmac', { length: 256 }).export();
    return this.#randomKey;
  }
}

function isListOfStrings(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((each) => typeof each === 'string');
}

function hash(text: string): Uint8Array {
  return createHash('sha256').update(`kafka-lite-cluster http tickets: ${text}`).digest();
}

/** Creates a 401 error that does not ask for Basic authentication. Otherwise, browsers would show a login dialog. */
function ticketError(message: string): HttpProblem {
  return new HttpProblem(401, 'SASL_AUTHENTICATION_FAILED', message, { headers: { 'www-authenticate': 'Ticket' } });
}
