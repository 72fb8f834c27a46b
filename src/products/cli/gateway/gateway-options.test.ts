import { expect, test } from 'vitest';
import { memoryDisk } from '#platform';
import { TestAuthority } from '#security';
import { isolatedHost } from '../host-environment.ts';
import { readGatewaySettings } from './gateway-options.ts';

test('a gateway rejects a setting that requires client certificates, because it would not enforce the requirement', async () => {
  const flags = { bootstrapServers: 'kafka:9092', port: '0', logLevel: 'info', config: ['ssl.client.auth=required'] };

  await expect(readGatewaySettings(flags, isolatedHost, memoryDisk())).rejects.toThrow('does not check client certificates');
});

const saslFile = 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=admin\nsasl.password=secret\n';
const fromVariable = { KAFKA_LITE_COMMAND_CONFIG: '/client' };
const loginVariables = {
  KAFKA_SECURITY_PROTOCOL: 'SASL_PLAINTEXT',
  KAFKA_SASL_MECHANISM: 'PLAIN',
  KAFKA_SASL_USERNAME: 'admin',
  KAFKA_SASL_PASSWORD: 'secret',
};

async function readConnection(file: string, flags: object, environment: Record<string, string>) {
  const disk = memoryDisk();
  await disk.replace('/client', Buffer.from(file));
  const all = { bootstrapServers: 'kafka:9092', port: '0', logLevel: 'info', ...flags };
  return (await readGatewaySettings(all, { ...isolatedHost, environment }, disk)).cluster;
}

test.each([
  { flags: {}, environment: fromVariable, lends: false },
  { flags: { insecure: true }, environment: fromVariable, lends: false },
  { flags: { insecure: true }, environment: loginVariables, lends: false },
  { flags: { commandConfig: '/client' }, environment: {}, lends: false },
  { flags: { commandConfig: '/client', insecure: true }, environment: {}, lends: true },
])('with $flags and $environment, requests without a login get the configured one: $lends', async ({ flags, environment, lends }) => {
  const { usesSasl, sasl } = await readConnection(saslFile, flags, environment);

  expect({ usesSasl, lends: sasl !== undefined }).toEqual({ usesSasl: true, lends });
});

test('a client certificate is lent only on request, but may secure the connections of clients who log in', async () => {
  const { certificate, key } = await (await TestAuthority.create(Date.now())).issueForUser('admin');
  const pem = `ssl.keystore.type=PEM\nssl.keystore.certificate.chain=${certificate.replaceAll('\n', '\\n')}\nssl.keystore.key=${key.replaceAll('\n', '\\n')}`;
  const withCertificate = { tls: { cert: expect.anything() }, sasl: undefined };

  await expect(readConnection(`security.protocol=SSL\n${pem}`, {}, fromVariable)).rejects.toThrow('login of this client certificate');
  expect(await readConnection(`security.protocol=SSL\n${pem}`, { commandConfig: '/client', insecure: true }, {})).toMatchObject(
    withCertificate,
  );
  expect(await readConnection(`security.protocol=SASL_SSL\n${pem}`, {}, fromVariable)).toMatchObject(withCertificate);
});
