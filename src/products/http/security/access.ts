import { readConfig } from '#metadata';

/** Where the schemas of records are registered (`schema.registry.url`). */
export interface SchemaRegistrySettings {
  readonly url: string;
  /** User and password, separated by a colon. */
  readonly userInfo?: string | undefined;
}

/**
 * Settings for access to the HTTP API: additional allowed host names (`http.allowed.hosts`) and browser origins (`http.allowed.origins`),
 * the secret that encrypts tickets, and the read-only mode.
 */
export interface HttpAccess {
  /** Allowed values of the Host header: `kafka.example.org`, `*.example.org` for all subdomains, `*` for any. */
  readonly hosts: readonly string[];
  /** Host names of this machine, and of brokers that may not have registered yet. */
  readonly ownNames?: readonly string[];
  /** Origins whose web pages may use this server (CORS): `https://app.example.org`, or `*` for any. */
  readonly origins: readonly string[];
  /** Secret that encrypts tickets (`http.ticket.secret`). With a ticket, a browser can read topics without an Authorization header. */
  readonly ticketSecret?: string | undefined;
  /** Returns the current ticket secret of a secure cluster. It is used if `ticketSecret` is undefined. */
  readonly defaultTicketSecret?: () => string | undefined;
  /** Read-only mode (`http.read.only`): requests that would change something get status 403. */
  readonly isReadOnly?: boolean;
  /** Human-readable name of the cluster (`cluster.name`). */
  readonly clusterName?: string | undefined;
  /** The registry whose schemas clients can read. */
  readonly schemaRegistry?: SchemaRegistrySettings | undefined;
}

/**
 * Reads the host names and browser origins that may use the HTTP API from the settings of a broker.
 * @param ownNames host names of this machine and of the cluster's brokers
 */
export function readHttpAccess(properties: ReadonlyMap<string, string>, ownNames: readonly string[]): HttpAccess {
  // Allow the host names of the quorum too. They include this broker's own name, which is often the service name of its container, as in
  // 1@kafka:9093.
  const quorum = [
    ...readConfig('broker', properties, 'controller.quorum.voters'),
    ...readConfig('broker', properties, 'controller.quorum.bootstrap.servers'),
  ];
  const quorumNames = quorum.map((address) => address.replace(/^\d+@/, '').replace(/:\d+$/, ''));
  return {
    hosts: readConfig('broker', properties, 'http.allowed.hosts'),
    ownNames: [...ownNames, ...quorumNames],
    origins: readConfig('broker', properties, 'http.allowed.origins').map(normalizeOrigin),
    ticketSecret: readConfig('broker', properties, 'http.ticket.secret'),
    isReadOnly: readConfig('broker', properties, 'http.read.only'),
    clusterName: readConfig('broker', properties, 'cluster.name') || undefined,
    schemaRegistry: readSchemaRegistry(properties),
  };
}

function readSchemaRegistry(properties: ReadonlyMap<string, string>): SchemaRegistrySettings | undefined {
  const url = readConfig('broker', properties, 'schema.registry.url');
  return url === '' ? undefined : { url, userInfo: readConfig('broker', properties, 'schema.registry.basic.auth.user.info') };
}

/** Returns an origin as browsers send it. An address that was copied from a browser has a slash at the end. */
function normalizeOrigin(text: string): string {
  const origin = URL.canParse(text) ? new URL(text).origin : 'null';
  return origin === 'null' ? text.replace(/\/$/, '') : origin;
}
