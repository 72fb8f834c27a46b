import { beforeEach, expect, test } from 'vitest';
import { TickClock } from '#client/testing.ts';
import { SecurityError, SystemRandom } from '#platform';
import { type Api, KafkaError, withDefaults } from '#protocol';
import { type BrokerClient, type ClientConnection, MemoryBudget } from '#transport';
import { UserLogins } from './user-logins.ts';

let isPasswordValid: (attempt: number) => boolean;
let attempts: number;
let closed: number[];
let elapsedMs: number;
let logins: UserLogins;

const connect = () => ({ remote: { host: '10.0.0.1', port: 50_000 } }) as ClientConnection;

const startMs = Date.UTC(2026, 0, 1);

beforeEach(() => {
  isPasswordValid = () => true;
  attempts = 0;
  closed = [];
  elapsedMs = 0;
  const clock = new TickClock();
  const monotonic = clock.monotonic.bind(clock);
  clock.monotonic = () => monotonic() + elapsedMs;
  clock.now = () => startMs + elapsedMs;
  logins = new UserLogins({
    decompression: new MemoryBudget(0).decompression,
    clock,
    random: new SystemRandom(),
    bootstrap: [{ host: 'localhost', port: 9092 }],
    retryTimeoutMs: 100,
    mechanism: 'PLAIN',
    createClient() {
      const attempt = ++attempts;
      const send = async (_: unknown, api: Api) => {
        // A new connection takes longer than a request on an existing one.
        if (attempt > 1) await new Promise((resolve) => setImmediate(resolve));
        if (isPasswordValid(attempt)) return withDefaults(api.response, { brokers: [], topics: [] });
        throw new SecurityError('ECONNRESET', 'the login failed', { cause: new KafkaError('SASL_AUTHENTICATION_FAILED') });
      };
      return { send, close: () => closed.push(attempt) } as unknown as BrokerClient;
    },
  });
  return () => logins.close();
});

test('thousands of wrong passwords do not disconnect a user', async () => {
  await logins.verifyPassword('alice', 'secret', connect());
  isPasswordValid = () => false;

  for (let index = 0; index < 1_500; index++)
    await expect(logins.verifyPassword(`user ${index}`, 'guess', connect())).rejects.toThrow('rejected');

  expect(closed).not.toContain(1);
});

test('a login ends after 10 s if the user was removed, although the cluster keeps its connections open', async () => {
  const login = await logins.verifyPassword('alice', 'secret', connect());
  const cluster = logins.clusterOf({ principal: login.principal, clientId: 'http' })!;
  isPasswordValid = (attempt) => attempt === 1;
  elapsedMs = 9_000;
  await cluster.refresh([]);

  elapsedMs = 10_000;

  await Promise.all([
    expect(cluster.refresh([])).rejects.toThrow('no longer accepts the login'),
    expect(logins.verifyPassword('alice', 'secret', connect())).rejects.toThrow('no longer accepts the login'),
  ]);
  expect(login.whyInvalid()).toBeDefined();
  expect(closed.filter((attempt) => attempt === 1)).toEqual([1]);
});

test('an access token is rejected as soon as it expires, although the cluster keeps its connections open', async () => {
  const token = `e30.${Buffer.from(JSON.stringify({ sub: 'alice', exp: startMs / 1000 + 5 })).toString('base64url')}.`;
  const login = await logins.verifyToken(token, connect());
  const cluster = logins.clusterOf({ principal: login.principal, clientId: 'http' })!;

  elapsedMs = 5_000;

  expect(login.whyInvalid()).toBe('The access token has expired');
  await expect(cluster.refresh([])).rejects.toThrow('expired');
  await expect(logins.verifyToken(token, connect())).rejects.toThrow('expired');
});
