import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ScramMechanism } from '#metadata';
import { ScramServer } from './scram-server.ts';
import { createClientFinal, scramUsers } from './testing.ts';

const failure = 'Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256';

async function createServer(
  options: {
    users?: Record<string, string>;
    mechanism?: ScramMechanism;
    serverNonce?: string;
    salt?: Buffer | undefined;
    iterations?: number;
  } = {},
): Promise<ScramServer> {
  const { users = { user: 'pencil' }, mechanism = 'SCRAM-SHA-256', serverNonce = 'server' } = options;
  const credentials = await scramUsers(users, mechanism, options);
  return new ScramServer({
    mechanism,
    random: { bytes: () => ({ toString: () => serverNonce }) } as never,
    limits: { onUser: () => {}, run: async (_attempt, check) => check((derive) => derive()) },
    credentials: async () => credentials,
  });
}

async function send(server: ScramServer, text: string): Promise<string> {
  return (await server.step(Buffer.from(text))).response.toString();
}

test('the SCRAM server produces exactly the messages of the example in RFC 7677', async () => {
  const server = await createServer({ serverNonce: '%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0' });

  const serverFirst = await send(server, 'n,,n=user,r=rOprNGfwEbeRWgbNEkqO');
  const last = await server.step(
    Buffer.from('c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ='),
  );

  expect(serverFirst).toBe('r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096');
  expect(last.response.toString()).toBe('v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=');
  expect(last.user?.principal).toEqual({ type: 'User', name: 'user' });
});

test.each(['user', 'nobody'])(
  'user %s with a wrong password gets a salt and then the generic error for invalid credentials',
  async (user) => {
    const server = await createServer();
    const first = `n,,n=${user},r=abc`;

    const serverFirst = await send(server, first);
    const final = await createClientFinal({ first, serverFirst, password: 'wrong' });

    expect(serverFirst).toMatch(/^r=abcserver,s=[\w+/]{22}==,i=4096$/);
    await expect(send(server, final)).rejects.toThrow(failure);
  },
);

test('an unknown user gets the same salt from every broker', async () => {
  const [one, other] = [await createServer(), await createServer()];

  expect(await send(one, 'n,,n=nobody,r=abc')).toBe(await send(other, 'n,,n=nobody,r=abc'));
});

test.each([
  { salt: Buffer.alloc(24, 200), iterations: 8192, tool: 'kafka-lite-cluster', pattern: /,s=[\w+/]{32},i=8192$/ },
  { salt: Buffer.from('1d2tl0t8ce1ljvqsxv1kjt0dt4'), iterations: 4096, tool: "Kafka's tools", pattern: /,s=[\w+/]{35}=,i=4096$/ },
])('the fake salt of an unknown user looks like a salt created by $tool', async ({ pattern, ...example }) => {
  const salts = ['user', 'nobody'].map(async (user) => send(await createServer(example), `n,,n=${user},r=abc`));

  const [known, unknown] = await Promise.all(salts);

  expect([known, unknown]).toEqual([expect.stringMatching(pattern), expect.stringMatching(pattern)]);
  const isText = (message: string) => /^[0-9a-z]+$/.test(Buffer.from(/,s=([^,]+)/.exec(message)![1]!, 'base64').toString('latin1'));
  expect(isText(unknown!)).toBe(isText(known!));
});

test('a recorded exchange cannot be replayed', async () => {
  const first = 'n,,n=user,r=abc';
  const recorded = await createServer({ serverNonce: 'first' });
  const final = await createClientFinal({ first, serverFirst: await send(recorded, first), password: 'pencil' });
  await send(recorded, final);

  const replayed = await createServer({ serverNonce: 'second' });
  await send(replayed, first);

  await expect(send(replayed, final)).rejects.toThrow(failure);
});

test.each(['abc', 'server', 'xabcserver', 'abcserverx'])(
  'a client-final message with the wrong nonce %s is rejected (CVE-2024-56128)',
  async (nonce) => {
    const server = await createServer();
    const first = 'n,,n=user,r=abc';
    const serverFirst = await send(server, first);

    await expect(send(server, await createClientFinal({ first, serverFirst, password: 'pencil', nonce }))).rejects.toThrow(failure);
  },
);

test('a client cannot act as another user', async () => {
  await expect(send(await createServer(), 'n,a=admin,n=user,r=abc')).rejects.toThrow('authorization id that is different from username');
});

test.each([
  { message: 'p=tls-unique,,n=user,r=abc', because: 'it requires channel binding' },
  { message: 'n,,n=user', because: 'it has no nonce' },
  { message: 'n,,n=,r=abc', because: 'it has no user' },
  { message: 'n,,n=us=er,r=abc', because: 'the name has an invalid escape' },
  { message: 'n,,m=x,n=user,r=abc', because: 'it has a mandatory extension' },
  { message: '', because: 'it is empty' },
])('the first message "$message" is rejected: $because', async ({ message }) => {
  await expect(send(await createServer(), message)).rejects.toThrow(failure);
});

test('users can log in with any characters in their names and passwords', async () => {
  const text = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 20 });
  await fc.assert(
    fc.property(text, text, fc.constantFrom('SCRAM-SHA-256', 'SCRAM-SHA-512'), async (user, password, mechanism) => {
      const server = await createServer({ users: { [user]: password }, mechanism });
      const first = `n,,n=${user.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=abc`;

      const final = await createClientFinal({ first, serverFirst: await send(server, first), password, mechanism });

      expect((await server.step(Buffer.from(final))).user?.principal).toEqual({ type: 'User', name: user });
    }),
    { numRuns: 20 },
  );
});
