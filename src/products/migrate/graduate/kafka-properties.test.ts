import { expect, test } from 'vitest';
import { kafkaProperties } from './kafka-properties.ts';

test('an empty authorizer.class.name does not turn on the authorizer of Apache Kafka', () => {
  const endpoints = [{ name: 'PLAINTEXT', host: 'localhost', port: 9092, securityProtocol: 0 }];
  const broker = { id: 1, directory: '/data', endpoints, controller: { host: 'localhost', port: 9093 }, brokers: undefined };
  const settings = new Map([['authorizer.class.name', '']]);

  const properties = kafkaProperties({
    broker,
    all: [broker],
    settings,
    security: undefined,
    ownSecurity: new Map(),
    hostsOf: () => [],
    hasAcls: false,
  });

  expect(properties.get('authorizer.class.name')).toBe('');
  expect(properties.has('super.users')).toBe(false);
});
