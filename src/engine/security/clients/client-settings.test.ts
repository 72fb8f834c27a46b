import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { nodePlatform } from '#platform';
import { readClientCredentials } from './client-settings.ts';

const broker = { host: 'localhost', port: 9092 };
const jaas = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="se;cret";';

const read = (settings: object) => readClientCredentials({ settings: new Map(Object.entries(settings)), ...nodePlatform() });

test('a client without security settings uses plaintext connections without a login', async () => {
  expect(await read({ 'bootstrap.servers': 'localhost:9092', acks: 'all' })).toEqual({});
  expect(await read({ 'security.protocol': 'PLAINTEXT', 'sasl.jaas.config': jaas })).toEqual({});
});

test.each([{ 'sasl.jaas.config': jaas }, { 'sasl.username': 'alice', 'sasl.password': 'se;cret' }])(
  'the user and password in %o are used for Kafka and HTTP',
  async (settings) => {
    const { sasl, tls, authorization } = await read({ 'security.protocol': 'sasl_ssl', 'sasl.mechanism': 'PLAIN', ...settings });

    expect(String(await sasl!.start(broker).next(undefined))).toBe('\0alice\0se;cret');
    expect(await authorization!()).toBe(`Basic ${Buffer.from('alice:se;cret').toString('base64')}`);
    expect(tls).toEqual({ verifiesHost: true });
  },
);

test('an empty ssl.endpoint.identification.algorithm disables the check of the host name', async () => {
  expect((await read({ 'security.protocol': 'SSL', 'ssl.endpoint.identification.algorithm': '' })).tls).toEqual({ verifiesHost: false });
});

test.each([
  [{ 'sasl.jaas.config': jaas }, 'security.protocol: is missing, but sasl.jaas.config is set'],
  [{ 'security.protocol': 'TLS' }, 'security.protocol: "TLS" is not one of'],
  [{ 'security.protocol': 'SASL_SSL' }, 'sasl.mechanism: is missing'],
  [{ 'security.protocol': 'SASL_SSL', 'sasl.mechanism': 'GSSAPI' }, 'sasl.mechanism: "GSSAPI" is not supported'],
  [{ 'security.protocol': 'SASL_SSL', 'sasl.mechanism': 'PLAIN' }, 'sasl.jaas.config: has no username'],
  [{ 'security.protocol': 'SASL_SSL', 'sasl.mechanism': 'PLAIN', 'sasl.jaas.config': 'secret' }, 'sasl.jaas.config: not a JAAS'],
  [{ 'security.protocol': 'SASL_SSL', 'sasl.mechanism': 'OAUTHBEARER' }, 'sasl.oauthbearer.token.endpoint.url: is missing'],
  [{ 'security.protocol': 'SSL', 'ssl.truststore.location': '/does/not/exist' }, 'ssl.truststore.location'],
])('the invalid settings %o are rejected with "%s"', async (settings, message) => {
  await expect(read(settings)).rejects.toThrow(message);
});

function readOauth(options: string) {
  const settings = {
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': 'OAUTHBEARER',
    'sasl.oauthbearer.token.endpoint.url': pathToFileURL('token').href,
    'sasl.jaas.config': `org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required ${options};`,
  };
  const disk = { readFile: () => Buffer.from('a.b.c') } as never;
  return readClientCredentials({ ...nodePlatform(), settings: new Map(Object.entries(settings)), disk });
}

test.each([
  { options: 'scope="a"', fields: '' },
  { options: 'extension_logicalCluster="lkc-1" extension_identityPoolId="pool-2"', fields: 'logicalCluster=lkc-1|identityPoolId=pool-2|' },
])('an OAuth login with the JAAS options $options sends the extensions "$fields"', async ({ options, fields }) => {
  const { sasl } = await readOauth(options);

  expect(String(await sasl!.start(broker).next(undefined)).replaceAll('\u0001', '|')).toBe(`n,,|auth=Bearer a.b.c|${fields}|`);
});

test.each(['extension_auth="x"', 'extension_a1="x"', 'extension_a="ü"'])('the JAAS option %s is rejected', async (option) => {
  await expect(readOauth(option)).rejects.toThrow(`sasl.jaas.config: ${option.split('=')[0]} is invalid`);
});
