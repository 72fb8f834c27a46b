import { expect, test } from 'vitest';
import { bootstrapServersOf, hasBootstrapServers, readBootstrapServers } from './admin-flags.ts';

const localhostAddress = (port: number) => ({ host: 'localhost', port });

test('--bootstrap-server overrides KAFKA_BOOTSTRAP_SERVERS', () => {
  const environment = { KAFKA_BOOTSTRAP_SERVERS: 'localhost:1' };

  expect(readBootstrapServers({ bootstrapServer: 'localhost:2, localhost:3,' }, environment)).toEqual([
    localhostAddress(2),
    localhostAddress(3),
  ]);
  expect(readBootstrapServers({}, environment)).toEqual([localhostAddress(1)]);
  expect([hasBootstrapServers({}, environment), hasBootstrapServers({}, { KAFKA_BOOTSTRAP_SERVERS: '' })]).toEqual([true, false]);
});

test('commands without an address use the first broker of `up`, unless they have client settings', () => {
  expect(bootstrapServersOf({}, {})).toEqual([localhostAddress(8080)]);
  expect(bootstrapServersOf({}, { KAFKA_BOOTSTRAP_SERVERS: 'localhost:1' })).toEqual([localhostAddress(1)]);
  expect(() => bootstrapServersOf({}, { KAFKA_SECURITY_PROTOCOL: 'SASL_SSL' })).toThrow('--bootstrap-server is missing');
});

test("a protocol prefix in bootstrap servers is ignored, as in Kafka's clients", () => {
  expect(readBootstrapServers({ bootstrapServer: 'PLAINTEXT://localhost:2,plaintext://[::1]:3' }, {})).toEqual([
    localhostAddress(2),
    { host: '::1', port: 3 },
  ]);
});

test.each([
  [{ bootstrapServer: 'localhost' }, {}, '--bootstrap-server=localhost: not an address'],
  [{ bootstrapServer: ',' }, {}, '--bootstrap-server=,: the list is empty'],
  [{}, { KAFKA_BOOTSTRAP_SERVERS: 'kafka' }, 'KAFKA_BOOTSTRAP_SERVERS=kafka: not an address'],
  [{}, {}, 'or set KAFKA_BOOTSTRAP_SERVERS'],
])('the flags %o with the environment %o are rejected, and the error names the flag or variable', (flags, environment, error) => {
  expect(() => readBootstrapServers(flags, environment)).toThrow(error);
});
