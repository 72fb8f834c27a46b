import { beforeEach, expect, test, vi } from 'vitest';
import { encodeRequest } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { anonymous, brokerPrincipal, type ClientConnection } from '#transport';
import { FakeClock, settlePromises } from '#transport/testing.ts';
import { ClientLogins, type ClientLoginsOptions } from './client-logins.ts';
import { PlainServer } from './plain-server.ts';
import type { LoginLimits } from './sasl-server.ts';
import type { SaslSettings } from './sasl-settings.ts';

let clock: FakeClock;
let audited: string[];
/** Resolves the password checks that wait. */
let pendingChecks: (() => void)[];
let checksWait: boolean;

beforeEach(() => {
  clock = new FakeClock();
  audited = [];
  pendingChecks = [];
  checksWait = false;
});

const settings: SaslSettings = {
  mechanisms: ['PLAIN', 'SCRAM-SHA-256'],
  maxReauthMs: new Map(),
  failureDelayMs: 100,
  staticUsers: new Map(),
  tokens: undefined,
};

/** All users have the password "secret". */
async function verifyPassword(user: string, password: string) {
  if (checksWait) await new Promise<void>((resolve) => pendingChecks.push(resolve));
  return password === 'secret' ? { principal: { type: 'User', name: user } } : undefined;
}

const noBrokers: ClientLoginsOptions['brokers'] = {
  selectMechanism: () => false,
  hasSelectedMechanism: () => false,
  authenticate: async () => ({ authBytes: Buffer.alloc(0) }),
};

function createLogins(changed: Partial<SaslSettings> = {}, brokers = noBrokers): ClientLogins {
  const listener = {
    settings: { ...settings, ...changed },
    createServer: (_mechanism: string, limits: LoginLimits) => new PlainServer({ limits, verify: verifyPassword }),
    acceptsPasswords: true,
    hasStaticUsers: false,
    verifyPassword,
    validateToken: async () => undefined,
  };
  return new ClientLogins({
    clock,
    audit: {
      login: ({ principal }, mechanism) => audited.push(`${principal.name} logged in with ${mechanism}`),
      failedLogin: ({ user, reason }) => audited.push(`${user}: ${reason}`),
    },
    brokers,
    listeners: new Map([['CLIENTS', listener]]),
  });
}

function connect(host = '10.0.0.1') {
  const connection = {
    id: 1,
    remote: { host, port: 50_000 },
    local: { host: '127.0.0.1', port: 9092 },
    listener: { name: 'CLIENTS', protocol: 'SASL_PLAINTEXT' as const },
    peerCertificate: undefined,
    principal: anonymous,
    hasLoggedIn: false,
    restricted: true,
    closed: false,
    sendsFiles: false,
    isEnding: false,
    closeAfterResponses: () => {
      connection.isEnding = true;
    },
    destroy: () => {},
    onClose: () => () => {},
    signal: new AbortController().signal,
    mute: () => {},
    explainClose: vi.fn(),
  };
  return connection satisfies ClientConnection;
}

const plain = (user: string, password = 'secret') => Buffer.from(`\0${user}\0${password}`);

async function logIn(logins: ClientLogins, connection: ClientConnection, user = 'alice', password = 'secret') {
  logins.selectMechanism('PLAIN', 1, connection);
  const response = logins.authenticate(plain(user, password), connection);
  response.catch(() => {});
  await settlePromises();
  await clock.advance(100);
  return response;
}

function frameOf(api: typeof heartbeat | typeof apiVersions | typeof saslAuthenticate): Buffer {
  return Buffer.concat(encodeRequest(api, 0, { correlationId: 1, clientId: null }, {} as never)).subarray(4);
}

test('before its login, a client may only send ApiVersions, SaslHandshake and SaslAuthenticate', async () => {
  const [logins, connection] = [createLogins(), connect()];

  expect(logins.intercept(frameOf(apiVersions), connection)).toBeUndefined();
  expect(logins.intercept(Buffer.from([0, saslAuthenticate.key, 0, 0, 0, 0, 0, 1]), connection)).toBeUndefined();
  expect(logins.intercept(Buffer.from([0, heartbeat.key, 0, 0, 0, 0, 0, 1]), connection)).toBe('close');

  await logIn(logins, connection);
  expect(connection).toMatchObject({ principal: { type: 'User', name: 'alice' }, restricted: false, hasLoggedIn: true });
});

test('a login with a wrong password gets its error after 100 ms, and then the connection is closed', async () => {
  const [logins, connection] = [createLogins(), connect()];
  logins.selectMechanism('PLAIN', 1, connection);
  let error: Error | undefined;
  logins.authenticate(plain('alice', 'wrong'), connection).catch((thrown: Error) => (error = thrown));

  await settlePromises();
  await clock.advance(99);
  expect(error).toBeUndefined();
  await clock.advance(1);

  expect(error).toMatchObject({ errorName: 'SASL_AUTHENTICATION_FAILED', message: 'Authentication failed: Invalid username or password' });
  expect(connection).toMatchObject({ principal: anonymous, restricted: true, hasLoggedIn: false, isEnding: true });
  expect(audited).toEqual(['alice: Authentication failed: Invalid username or password']);
});

test('a client that requests an unsupported SASL mechanism gets the list of enabled mechanisms', () => {
  const connection = connect();

  expect(createLogins().selectMechanism('GSSAPI', 1, connection)).toEqual({
    errorCode: 'UNSUPPORTED_SASL_MECHANISM',
    mechanisms: ['PLAIN', 'SCRAM-SHA-256'],
  });
  expect(connection.isEnding).toBe(true);
});

test('a SASL request on a listener without SASL gets an error that says that the listener has no SASL', async () => {
  const logins = createLogins();
  const connection = { ...connect(), listener: { name: 'CLIENTS', protocol: 'PLAINTEXT' as const }, restricted: false };

  expect(logins.selectMechanism('PLAIN', 1, connection)).toEqual({ errorCode: 'ILLEGAL_SASL_STATE', mechanisms: [] });
  await expect(logins.authenticate(plain('alice'), connection)).rejects.toThrow(
    'this is a PLAINTEXT listener: remove the SASL settings of the client',
  );
});

test('a second login cannot take over the result of the first one (CVE-2017-12610)', async () => {
  const [logins, connection] = [createLogins(), connect()];
  checksWait = true;
  logins.selectMechanism('PLAIN', 1, connection);
  const first = logins.authenticate(plain('alice'), connection);
  first.catch(() => {});
  await settlePromises();

  expect(logins.selectMechanism('PLAIN', 1, connection).errorCode).toBe('ILLEGAL_SASL_STATE');
  for (const resume of pendingChecks) resume();
  await settlePromises();
  await clock.advance(100);

  await expect(first).rejects.toThrow('the login was interrupted');
  expect(connection).toMatchObject({ principal: anonymous, restricted: true, isEnding: true });
});

test('a client cannot log in as another user after its login', async () => {
  const [logins, connection] = [createLogins(), connect()];
  await logIn(logins, connection);

  expect(logins.selectMechanism('PLAIN', 1, connection).errorCode).toBe('ILLEGAL_SASL_STATE');
  await expect(logins.authenticate(plain('admin'), connection)).rejects.toThrow('after successful authentication');
  expect(connection.principal.name).toBe('alice');
});

test('a session expires after connections.max.reauth.ms, unless the client logs in again', async () => {
  const logins = createLogins({ maxReauthMs: new Map([['PLAIN', 60_000]]) });
  const connection = connect();
  expect(await logIn(logins, connection)).toMatchObject({ sessionLifetimeMs: 60_000n });

  await clock.advance(50_000);
  expect(logins.intercept(frameOf(heartbeat), connection)).toBeUndefined();
  await logIn(logins, connection);
  await clock.advance(50_000);
  expect(logins.intercept(frameOf(heartbeat), connection)).toBeUndefined();
  await clock.advance(10_000);

  expect(logins.intercept(frameOf(heartbeat), connection)).toBe('close');
  expect(logins.counts).toEqual({ succeeded: 2, failed: 0, expired: 1 });
  expect(connection.explainClose).toHaveBeenCalledWith('login ended', expect.stringContaining('connections.max.reauth.ms'));
  expect(audited).toEqual(['alice logged in with PLAIN']);
});

test('a client that logs in again must keep its user and mechanism', async () => {
  const logins = createLogins({ maxReauthMs: new Map([['PLAIN', 60_000]]) });
  const [one, other] = [connect(), connect()];
  await logIn(logins, one);
  await logIn(logins, other);
  await clock.advance(10_000);

  await expect(logIn(logins, one, 'admin')).rejects.toThrow(
    'Cannot change principals during re-authentication from User.alice: User.admin',
  );
  logins.selectMechanism('SCRAM-SHA-256', 1, other);
  const changed = logins.authenticate(plain('alice'), other);
  changed.catch(() => {});
  await settlePromises();
  await clock.advance(100);

  await expect(changed).rejects.toThrow("SASL mechanism 'SCRAM-SHA-256' requested by client is not supported for re-authentication");
  expect([one.principal.name, one.isEnding, other.principal.name, other.isEnding]).toEqual(['alice', true, 'alice', true]);
});

test('after version 0 of SaslHandshake, SASL messages have no request header', async () => {
  const [logins, connection, guesser] = [createLogins(), connect(), connect()];
  logins.selectMechanism('PLAIN', 0, connection);
  logins.selectMechanism('PLAIN', 0, guesser);

  expect(await logins.intercept(plain('alice'), connection)).toEqual([Buffer.alloc(4), Buffer.alloc(0)]);
  const rejected = logins.intercept(plain('alice', 'wrong'), guesser);
  await settlePromises();
  await clock.advance(100);

  expect(await rejected).toBe('close');
  expect([connection.principal.name, guesser.principal.name]).toEqual(['alice', 'ANONYMOUS']);
});

/** Fills the queue of a user with guesses. */
async function attack(logins: ClientLogins, user: string, host?: string): Promise<void> {
  for (let index = 0; index < 30; index++) logins.verifyPassword(user, `guess ${index}`, connect(host)).catch(() => {});
  await clock.advance(0);
  await settlePromises();
}

test('a login that is queued behind too many wrong passwords gets a retriable error, with SASL and with HTTP', async () => {
  const logins = createLogins();
  await attack(logins, 'alice', '2001:db8::1');

  const outcomes = Promise.allSettled([
    logIn(logins, connect('2001:db8::2')),
    logins.verifyPassword('alice', 'secret', connect('2001:db8::3')),
  ]);
  await settlePromises();
  await clock.advance(3_000);

  expect(await outcomes).toMatchObject(Array(2).fill({ reason: { errorName: 'THROTTLING_QUOTA_EXCEEDED' } }));
  expect(audited.at(-1)).toContain('Too many logins are waiting');
});

test('a re-authentication skips the queue of password guesses only if it is for the same user as the session', async () => {
  const logins = createLogins({ maxReauthMs: new Map([['PLAIN', 60_000]]) });
  const [alice, mallory] = [connect(), connect()];
  await logIn(logins, alice);
  await logIn(logins, mallory, 'mallory');
  await attack(logins, 'alice');

  const asOther = logIn(logins, mallory).catch((error: unknown) => error);
  await expect(logIn(logins, alice)).resolves.toBeDefined();
  await clock.advance(3_000);

  expect(await asOther).toMatchObject({ errorName: 'THROTTLING_QUOTA_EXCEEDED' });
});

test.each([
  { sender: { host: '10.0.0.1', port: 9093 }, status: 'fulfilled' },
  { sender: undefined, status: 'rejected' },
])('while password guesses fill the queue, a broker’s login with the confirmed address $sender is $status', async ({ sender, status }) => {
  const login = { mechanism: 'PLAIN', accept: () => brokerPrincipal(2), findSender: async () => sender };
  const authenticate = async () => ({ authBytes: Buffer.alloc(0), login });
  const [logins, connection] = [createLogins({}, { ...noBrokers, hasSelectedMechanism: () => true, authenticate }), connect()];
  await attack(logins, 'broker');
  await logins.authenticate(Buffer.alloc(0), connection);

  const outcome = Promise.allSettled([logins.authenticate(plain('broker'), connection)]);
  await settlePromises();
  await clock.advance(3_000);

  expect(await outcome).toMatchObject([{ status }]);
});

test('a failed login as a broker closes the connection, so each attempt needs a new connection', async () => {
  const refusal = new Error('the join token is not valid');
  const logins = createLogins({}, { ...noBrokers, hasSelectedMechanism: () => true, authenticate: () => Promise.reject(refusal) });
  const connection = connect();

  await expect(logins.authenticate(Buffer.alloc(0), connection)).rejects.toBe(refusal);
  expect(connection.isEnding).toBe(true);
});
