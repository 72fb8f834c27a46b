import { setTimeout as sleep } from 'node:timers/promises';
import { type KafkaCluster, startCluster } from '#embed';
import { Gateway } from '#http/gateway/index.ts';
import { type Address, nodePlatform, silentLogger } from '#platform';
import { metadata } from '#protocol/apis/metadata.ts';
import { oauthClient, plainClient } from '#security';
import { BrokerClient, type SaslClient } from '#transport';
import { type Client, type Operation, operations } from './operations.ts';

/** The server to which HTTP clients connect. Kafka clients always connect to the leader. */
export const servers = ['the leader', 'another broker', 'a gateway'] as const;
export const revocations = [
  'ACL removed',
  'DENY added',
  'ACL of the group removed',
  'user removed',
  'password changed',
  'access token expired',
  'ticket expired',
] as const;
type Server = (typeof servers)[number];
type Revocation = (typeof revocations)[number];

/** Time in which an operation reaches its wait. If it needs longer, its start is refused instead, so the test still passes. */
const startMs = 300;
const lifetimeSeconds = 2;
const password = 'password';
const platform = { ...nodePlatform(), log: silentLogger };

/** Two brokers and a gateway, on which users lose their access during an operation. */
export class RevocationCluster {
  readonly #cluster: KafkaCluster;
  readonly #gateway: Gateway;
  #cases = 0;

  private constructor(cluster: KafkaCluster, gateway: Gateway) {
    this.#cluster = cluster;
    this.#gateway = gateway;
  }

  static async start(): Promise<RevocationCluster> {
    const acls = [{ user: 'admin', topic: '*', group: '*', cluster: true, allow: 'all' as const }];
    // Fetches must still be waiting when their user loses access.
    const config = { 'test.timing.enable': false };
    const cluster = await startCluster({ brokers: 2, config, security: { tls: false, users: { admin: password }, acls } });
    const gateway = await Gateway.start({
      platform,
      cluster: { bootstrap: cluster.ports.map(addressOf), usesSasl: true },
      hosts: ['127.0.0.1'],
      port: 0,
      access: { hosts: [], origins: [] },
    });
    return new RevocationCluster(cluster, gateway);
  }

  async close(): Promise<void> {
    await this.#gateway.stop();
    await this.#cluster.close();
  }

  /** Runs all operations to which a revocation applies. Returns what went wrong. */
  async findViolations(server: Server, revocation: Revocation): Promise<string[]> {
    const selected = operations.filter(
      ({ isKafka, uses, acceptsTickets }) =>
        !(isKafka && server === 'a gateway') &&
        (revocation !== 'ACL of the group removed' || uses === 'queue') &&
        (revocation !== 'ticket expired' || acceptsTickets),
    );
    const run = async (operation: Operation) =>
      (await this.#run(operation, server, revocation)).map((text) => `${operation.name}: ${text}`);
    return (await Promise.all(selected.map(run))).flat();
  }

  /**
   * Starts an operation for a user and for the admin, who share tails and batches. Revokes the access of the user, and continues without a
   * pause. The operation must still work for the admin.
   */
  async #run(operation: Operation, server: Server, revocation: Revocation): Promise<string[]> {
    const name = `case-${++this.#cases}-user`;
    const place = await this.#prepare(name, operation, server);
    const { expiresAt, ...login } = await this.#logIn(name, place, revocation);
    const user: Client = { ...place, ...login, group: name, value: 'revoked' };
    const admin: Client = { ...place, ...passwordLogin('admin'), group: `admin-${name}`, value: 'allowed' };
    try {
      // Shared work may use the login of the client that came first, so try both orders.
      const order = revocations.indexOf(revocation) % 2 === 0 ? [admin, user] : [user, admin];
      const started = new Map<Client, () => Promise<string>>();
      for (const client of order) {
        started.set(client, await operation.start(client));
        await sleep(startMs);
      }
      await this.#revoke(name, revocation, expiresAt);
      if (operation.effect === 'read') await this.#asAdmin('POST', `/v1/topics/${place.topic}/records`, { value: 'secret' });
      const [ofUser, ofAdmin] = await Promise.all([started.get(user)!(), started.get(admin)!()]);
      const written = operation.effect === 'write' ? await this.#asAdmin('GET', `/v1/topics/${place.topic}/records`) : '';
      const worksForAdmin = {
        read: ofAdmin.includes('secret'),
        write: written.includes(admin.value),
        change: ofAdmin.startsWith('"status":20'),
      }[operation.effect];
      return [
        ofUser.includes('secret') && 'the user has read a record',
        written.includes(user.value) && 'the user has written a record',
        !expectedError(operation, server, revocation).test(ofUser) && `the user got ${ofUser}`,
        !worksForAdmin && `the admin got ${ofAdmin}`,
      ].filter((violation) => violation !== false);
    } finally {
      for (const { kafka } of [user, admin]) kafka.close();
    }
  }

  /** Creates a user with access to a new topic and group. */
  async #prepare(name: string, { uses }: Operation, server: Server) {
    const topic = `topic-${name}`;
    await this.#asAdmin('PUT', `/v1/users/${name}`, { password });
    await this.#asAdmin('POST', '/v1/acls', { acls: [aclOf(name, 'topic', 'allow'), aclOf(name, 'group', 'allow')] });
    await this.#asAdmin('POST', '/v1/topics', { name: topic, partitions: 1 });
    for (const group of uses === 'queue' ? [name, `admin-${name}`] : []) {
      await this.#asAdmin('PATCH', `/v1/groups/${group}/config`, { 'share.auto.offset.reset': 'earliest' });
      await this.#asAdmin('POST', `/v1/groups/${group}/claims?topic=${topic}`);
    }
    const { ports } = this.#cluster;
    const { kafka } = passwordLogin('admin');
    const { topics } = await kafka.send(addressOf(ports[0]!), metadata, { topics: [{ name: topic }] }).finally(() => kafka.close());
    const { topicId, partitions } = topics[0]!;
    const leader = ports[partitions[0]!.leaderId - 1]!;
    const port = { 'the leader': leader, 'another broker': ports.find((each) => each !== leader), 'a gateway': this.#gateway.port }[server];
    return { url: `http://127.0.0.1:${port}`, leader: addressOf(leader), topic, topicId };
  }

  async #logIn(name: string, { url, topic }: Pick<Client, 'url' | 'topic'>, revocation: Revocation) {
    if (revocation === 'access token expired') {
      const now = Math.floor(Date.now() / 1000);
      const claims = { sub: name, iat: now, exp: now + lifetimeSeconds + 1 };
      const token = `${[{ alg: 'none' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')}.`;
      const kafka = connect(oauthClient(async () => token));
      return { authorization: `Bearer ${token}`, ticket: undefined, kafka, expiresAt: claims.exp * 1000 };
    }
    const login = passwordLogin(name);
    if (revocation !== 'ticket expired') return { ...login, expiresAt: 0 };
    const created = await call(url, name, 'POST', '/v1/tickets', { topics: [topic], ttlSeconds: lifetimeSeconds + 1 });
    const { ticket, expiresAt } = JSON.parse(created) as { ticket: string; expiresAt: string };
    return { ...login, authorization: undefined, ticket, expiresAt: Date.parse(expiresAt) };
  }

  #revoke(name: string, revocation: Revocation, expiresAt: number): Promise<unknown> {
    switch (revocation) {
      case 'ACL removed':
        return this.#asAdmin('DELETE', `/v1/acls?user=${name}&topic=topic-${name}*`);
      case 'DENY added':
        return this.#asAdmin('POST', '/v1/acls', { acls: [aclOf(name, 'topic', 'deny')] });
      case 'ACL of the group removed':
        return this.#asAdmin('DELETE', `/v1/acls?user=${name}&group=${name}*`);
      case 'user removed':
        return this.#asAdmin('DELETE', `/v1/users/${name}`);
      case 'password changed':
        return this.#asAdmin('PUT', `/v1/users/${name}`, { password: 'another' });
      case 'access token expired':
      case 'ticket expired':
        // Timers may fire a millisecond early.
        return sleep(Math.max(0, expiresAt + 10 - Date.now()));
    }
  }

  #asAdmin(method: string, path: string, body?: unknown): Promise<string> {
    return call(this.#cluster.httpUrl, 'admin', method, path, body);
  }
}

function expectedError({ isKafka, effect }: Operation, server: Server, revocation: Revocation): RegExp {
  if (/ACL|DENY/.test(revocation)) return /_AUTHORIZATION_FAILED/;
  // Kafka's protocol has no error for a login that has ended, so any response without records is right.
  if (isKafka) return /./;
  // The leader closes the connection of a gateway. A write that was on its way then has an unknown outcome.
  return server === 'a gateway' && effect !== 'read' ? /"status":(401|504)/ : /"status":401/;
}

/** @throws if the request fails */
async function call(url: string, user: string, method: string, path: string, body: unknown): Promise<string> {
  const response = await fetch(url + path, {
    method,
    headers: { authorization: basic(user), 'content-type': 'application/json' },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path} failed: ${text}`);
  return text;
}

function aclOf(user: string, resourceType: 'topic' | 'group', permission: 'allow' | 'deny') {
  const resourceName = resourceType === 'topic' ? `topic-${user}` : user;
  return { resourceType, resourceName, patternType: 'prefixed', principal: `User:${user}`, operation: 'all', permission };
}

function passwordLogin(user: string): Pick<Client, 'authorization' | 'ticket' | 'kafka'> {
  return { authorization: basic(user), ticket: undefined, kafka: connect(plainClient(user, password)) };
}

function basic(user: string): string {
  return `Basic ${btoa(`${user}:${password}`)}`;
}

function connect(sasl: SaslClient): BrokerClient {
  return new BrokerClient({ ...platform, clientId: 'test', sasl });
}

function addressOf(port: number): Address {
  return { host: '127.0.0.1', port };
}
