import { type ClientTls, type Clock, fetchText } from '#platform';
import { tryParseJson } from '#text';

const requestTimeoutMs = 10_000;
/** A token is replaced when this fraction of its lifetime has passed, as in Kafka's clients. */
const renewalFraction = 0.8;
const defaultLifetimeSeconds = 300;

export interface TokenEndpointOptions {
  readonly url: string;
  readonly clientId: string;
  readonly clientSecret: string;
  readonly scope?: string | undefined;
  /** Reads the TLS settings for the identity provider; undefined for the defaults. */
  tls(): Promise<ClientTls | undefined>;
  readonly clock: Clock;
}

/** Requests access tokens from an identity provider, with the client credentials flow of OAuth 2 (RFC 6749, section 4.4). */
export class TokenEndpoint {
  readonly #options: TokenEndpointOptions;
  #token: { readonly text: Promise<string>; renewAt: number } | undefined;

  constructor(options: TokenEndpointOptions) {
    this.#options = options;
  }

  /** Returns the current token, or requests a new one shortly before it expires. @throws Error with the reason of the identity provider */
  token(): Promise<string> {
    const { clock } = this.#options;
    if (this.#token !== undefined && clock.monotonic() < this.#token.renewAt) return this.#token.text;
    const requested = this.#request();
    const token = { text: requested.then(({ text }) => text), renewAt: Number.POSITIVE_INFINITY };
    this.#token = token;
    requested.then(
      ({ lifetimeMs }) => (token.renewAt = clock.monotonic() + lifetimeMs * renewalFraction),
      () => (this.#token = undefined),
    );
    return token.text;
  }

  async #request(): Promise<{ text: string; lifetimeMs: number }> {
    const { url, clientId, clientSecret, scope, tls } = this.#options;
    const credentials = Buffer.from(`${encodeURIComponent(clientId)}:${encodeURIComponent(clientSecret)}`).toString('base64');
    const response = await fetchText(new URL(url), {
      method: 'POST',
      headers: { authorization: `Basic ${credentials}`, accept: 'application/json', 'content-type': 'application/x-www-form-urlencoded' },
      body: String(new URLSearchParams({ grant_type: 'client_credentials', ...(scope !== undefined && { scope }) })),
      timeoutMs: requestTimeoutMs,
      tls: await tls(),
    });
    const { access_token: text, expires_in: lifetimeSeconds, error, error_description: description } = parseObject(response.text);
    if (typeof text !== 'string')
      throw new Error(`${url} did not return an access token: ${description ?? error ?? `HTTP status ${response.status}`}`);
    return { text, lifetimeMs: (Number(lifetimeSeconds) || defaultLifetimeSeconds) * 1_000 };
  }
}

/** Parses a JSON object. Returns an empty one for other text, such as the error page of a proxy. */
function parseObject(text: string): Partial<Record<string, unknown>> {
  return tryParseJson(text) ?? {};
}
