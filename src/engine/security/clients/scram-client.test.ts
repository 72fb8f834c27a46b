import { expect, test } from 'vitest';
import { type Random, SeededRandom } from '#platform';
import type { SaslExchange } from '#transport';
import { scramClient } from './scram-client.ts';

const clientNonce = 'rOprNGfwEbeRWgbNEkqO';
const serverFirst = `r=${clientNonce}%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`;
const broker = { host: 'localhost', port: 9092 };

/** Starts the exchange of the example in RFC 7677, section 3. */
function startExample(user = 'user'): SaslExchange {
  const random: Random = Object.assign(new SeededRandom(1), { bytes: () => Buffer.from(clientNonce, 'base64url') });
  return scramClient({ mechanism: 'SCRAM-SHA-256', user, password: 'pencil', random }).start(broker);
}

const send = async (exchange: SaslExchange, text: string) => (await exchange.next(Buffer.from(text)))?.toString();

test('a SCRAM login sends the messages of the example in RFC 7677', async () => {
  const exchange = startExample();

  expect(String(await exchange.next(undefined))).toBe(`n,,n=user,r=${clientNonce}`);
  expect(await send(exchange, serverFirst)).toBe(
    `c=biws,r=${clientNonce}%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=`,
  );
  expect(await send(exchange, 'v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=')).toBeUndefined();
});

test('the SCRAM client rejects a broker that cannot prove that it has the user’s credential', async () => {
  const exchange = startExample();
  await send(exchange, serverFirst);

  await expect(async () => exchange.next(Buffer.from('v=AAAA'))).rejects.toMatchObject({ errorName: 'SASL_AUTHENTICATION_FAILED' });
});

test.each([
  [serverFirst.replace(clientNonce, 'another'), 'invalid SCRAM message'],
  [`r=${clientNonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`, 'invalid SCRAM message'],
  [serverFirst.replace('4096', '1'), '1 iterations'],
  [serverFirst.replace('4096', '4000000000'), '4000000000 iterations'],
  ['', 'invalid SCRAM message'],
])("the SCRAM client rejects the broker's message %j", async (message, reason) => {
  await expect(send(startExample(), message)).rejects.toThrow(reason);
});

test('commas and equals signs in a user name are escaped', () => {
  expect(String(startExample('a=b,c').next(undefined))).toBe(`n,,n=a=3Db=2Cc,r=${clientNonce}`);
});
