import type { IncomingHttpHeaders } from 'node:http';
import { shortText } from '#util';
import { HttpProblem } from '../errors/problem.ts';
import { forwardedHostsOf } from '../request/reverse-proxy.ts';
import type { HttpAccess } from './access.ts';
import { AllowedHosts, hostNameOf } from './host-names.ts';

/** Maximum number of entries in the cache of allowed Host header values. */
const maxCachedHosts = 100;
/** Content types of HTML forms. Browsers send them to other sites without a preflight request. */
const formTypes: ReadonlySet<string> = new Set(['application/x-www-form-urlencoded', 'multipart/form-data', 'text/plain']);
const methodsWithBody: ReadonlySet<string> = new Set(['POST', 'PUT', 'PATCH']);

export type BrowserBodies = 'json' | 'all except forms';

/**
 * Rejects cross-site requests from browsers (CSRF and DNS rebinding). Many brokers on localhost need no login. Without this check, any web
 * page could use their API through the browser of a visitor. The check uses headers that browsers set and web pages cannot change: `Host`,
 * `Origin` and `Sec-Fetch-Site`. Clients that are not browsers, such as curl, send neither `Origin` nor `Sec-Fetch-Site`, so only their
 * `Host` is checked.
 */
export class CrossSiteGuard {
  readonly #origins: readonly string[];
  readonly #hosts: AllowedHosts;
  /**
   * Whether X-Forwarded-Host is checked. False if the operator has configured no allowed hosts, so that a reverse proxy works under any
   * public host name.
   */
  readonly #checksForwardedHosts: boolean;
  readonly #isBrokerOrigin: (origin: string, host: string) => boolean;
  /** Cache of allowed Host headers. */
  readonly #allowedHeaders = new Set<string>();

  /**
   * @param cluster.brokerHosts returns the host names that the cluster's brokers advertise
   * @param cluster.isBrokerOrigin returns whether the origin of a web page is a broker of the cluster
   */
  constructor(
    { hosts, ownNames = [], origins }: HttpAccess,
    { brokerHosts, isBrokerOrigin }: { brokerHosts(): Iterable<string>; isBrokerOrigin(origin: string, host: string): boolean },
  ) {
    this.#isBrokerOrigin = isBrokerOrigin;
    this.#origins = origins;
    this.#checksForwardedHosts = hosts.length > 0;
    this.#hosts = new AllowedHosts(hosts, () => [...ownNames, ...brokerHosts()]);
  }

  /** Whether the host names of a request are allowed. */
  allowsHosts(headers: IncomingHttpHeaders): boolean {
    return this.#findUnknownHost(headers) === undefined;
  }

  /**
   * Checks the Host and Origin headers of a request.
   * @returns the allowed foreign origin, for which the response needs CORS headers; undefined for same-origin requests, and for clients
   * that are not browsers
   * @throws HttpProblem 403 if the host or origin is not allowed
   */
  checkOrigin(method: string, headers: IncomingHttpHeaders): string | undefined {
    const { host, origin } = headers;
    const unknown = this.#findUnknownHost(headers);
    if (unknown !== undefined) throw hostError(hostNameOf(unknown));
    const site = headers['sec-fetch-site'];
    if (origin === undefined && site === undefined) return undefined;

    const foreign = origin === undefined || isSameOrigin(origin, host) || this.#isOwnProxy(origin, headers) ? undefined : origin;
    if (foreign !== undefined) this.#checkForeignOrigin(foreign, host ?? '');
    // Browsers omit Origin for links that the user follows, and for embedded resources such as images. Allow only links.
    else if (origin === undefined && site !== 'same-origin' && site !== 'none' && !isNavigation(method, headers))
      throw crossSiteError(String(site));
    return foreign;
  }

  /**
   * Whether the request comes from this server's own web page, through a reverse proxy that has changed the Host header. Sec-Fetch-Site, or
   * else X-Forwarded-Host, must show a same-origin request. The origin must also have an allowed host name, to prevent DNS rebinding. Other
   * origins cannot forge X-Forwarded-Host, because the browser's preflight request would lack that header.
   */
  #isOwnProxy(origin: string, headers: IncomingHttpHeaders): boolean {
    const site = headers['sec-fetch-site'];
    const isOwn = site === undefined ? isSameOrigin(origin, forwardedHostsOf(headers)[0]) : site === 'same-origin';
    const [, host] = /^https?:\/\/(.+)$/.exec(origin) ?? [];
    return isOwn && host !== undefined && this.#hosts.allows(hostNameOf(host));
  }

  #findUnknownHost(headers: IncomingHttpHeaders): string | undefined {
    if (headers.host !== undefined && !this.#allowsHost(headers.host)) return headers.host;
    // Check every host in X-Forwarded-Host, because a page can send its own value, to which the proxy appends the real host. The Origin
    // check is not enough: after DNS rebinding, a GET request has no Origin header.
    return this.#checksForwardedHosts ? forwardedHostsOf(headers).find((forwarded) => !this.#allowsHost(forwarded)) : undefined;
  }

  #allowsHost(header: string): boolean {
    if (this.#allowedHeaders.has(header)) return true;
    if (!this.#hosts.allows(hostNameOf(header))) return false;
    const copy = shortText(header);
    if (copy === header && this.#allowedHeaders.size < maxCachedHosts) this.#allowedHeaders.add(copy);
    return true;
  }

  #checkForeignOrigin(origin: string, host: string): void {
    if (this.#origins.includes('*') || this.#origins.includes(origin) || this.#isBrokerOrigin(origin, host)) return;
    // Suggest the origin only if it is safe to paste into a shell.
    const example = /^[\w.:/[\]-]{1,100}$/.test(origin) ? origin : 'ORIGIN';
    throw new HttpProblem(
      403,
      'ORIGIN_NOT_ALLOWED',
      `Origin ${quote(origin)} is not allowed. To allow it, start the broker with --config http.allowed.origins=${example}. See docs/operating/http-api.md.`,
    );
  }
}

/**
 * Checks the Content-Type header of a request from a browser. Other clients can send any type.
 * @param bodies the content types that browsers may send: only JSON, or all except those that HTML forms can send
 * @throws HttpProblem 415
 */
export function checkContentType(method: string, headers: IncomingHttpHeaders, bodies: BrowserBodies): void {
  const isBrowser = headers.origin !== undefined || headers['sec-fetch-site'] !== undefined;
  if (!isBrowser || !methodsWithBody.has(method)) return;
  const type = headers['content-type'];
  if (!(bodies === 'json' ? isJson(type) : cannotBeForm(type))) throw contentTypeError(type, bodies);
}

function isSameOrigin(origin: string, host: string | undefined): boolean {
  return host !== undefined && (origin === `http://${host}` || origin === `https://${host}`);
}

/** True if the request is a browser navigation: a followed link or a typed address. No web page can read the response to a navigation. */
function isNavigation(method: string, headers: IncomingHttpHeaders): boolean {
  return (method === 'GET' || method === 'HEAD') && headers['sec-fetch-mode'] === 'navigate';
}

function isJson(type: string | undefined): boolean {
  return type !== undefined && /^application\/(?:[\w.-]+\+)?json(?:\s*;|$)/i.test(type.trim());
}

function cannotBeForm(type: string | undefined): boolean {
  const [, name] = /^([\w.+-]+\/[\w.+-]+)\s*(?:;|$)/.exec(type?.trim() ?? '') ?? [];
  return name !== undefined && !formTypes.has(name.toLowerCase());
}

function hostError(name: string): HttpProblem {
  // Suggest the name only if it is safe to paste into a shell.
  const example = /^[\w.-]{1,100}$/.test(name) ? name : 'NAME';
  return new HttpProblem(
    403,
    'HOST_NOT_ALLOWED',
    `Host name ${quote(name)} is not a name of this machine or of a broker. To allow it, start the broker with --config http.allowed.hosts=${example}. In a container, set KAFKA_HTTP_ALLOWED_HOSTS=${example}. See docs/operating/http-api.md.`,
  );
}

function crossSiteError(site: string): HttpProblem {
  return new HttpProblem(
    403,
    'ORIGIN_NOT_ALLOWED',
    `Cross-site requests from web pages are not allowed (Sec-Fetch-Site: ${shortText(site, 100)}).`,
  );
}

function contentTypeError(type: string | undefined, bodies: BrowserBodies): HttpProblem {
  const actual = type === undefined ? 'has no Content-Type' : `has the Content-Type ${quote(type)}`;
  const allowed = bodies === 'json' ? 'application/json' : 'application/json, or another type that HTML forms cannot send';
  return new HttpProblem(415, 'UNSUPPORTED_MEDIA_TYPE', `The body ${actual}. Browsers must send ${allowed}.`);
}

function quote(text: string): string {
  return JSON.stringify(shortText(text, 100));
}
