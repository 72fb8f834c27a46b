import { beforeEach, expect, test } from 'vitest';
import { NodeClock, SecurityError, SystemRandom } from '#platform';
import { type Api, KafkaError, withDefaults } from '#protocol';
import type { BrokerClient, ClientConnection } from '#transport';
import { UserLogins } from './user-logins.ts';

let isPasswordValid: (attempt: number) => boolean;
let attempts: number;
let closed: number[];
let elapsedMs: number;
let logins: UserLogins;

const connect = () => ({ remote: { host: '10.0.0.1', port: 50_000 } }) as ClientConnection;

beforeEach(() => {
  isPasswordValid = () => true;
  attempts = 0;
  closed = [];
  elapsedMs = 0;
  const clock = new NodeClock();
  const monotonic = clock.monotonic.bind(clock);
  clock.monotonic = () => monotonic() + elapsedMs;
  logins = new UserLogins({
    clock,
    random: new SystemRandom(),
    bootstrap: [{ host: 'localhost', port: 9092 }],
    retryTimeoutMs: 100,
    probe: undefined as never,
    mechanism: 'PLAIN',
    anonymous: () => undefined as never,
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

test('a login that is rejected by two checks at the same time ends only once', async () => {
  const principal = await logins.verifyPassword('alice', 'secret', connect());
  const router = logins.routerOf({ principal, clientId: 'http' });
  isPasswordValid = () => false;
  elapsedMs = 600_000;

  await logins.verifyPassword('alice', 'secret', connect());
  await expect(router.refresh!([])).rejects.toThrow('rejected');
  await new Promise((resolve) => setTimeout(resolve, 20));

  expect(closed).toContain(1);
  await expect(logins.verifyPassword('alice', 'secret', connect())).rejects.toThrow('rejected');
});
