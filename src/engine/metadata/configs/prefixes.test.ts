import { expect, test } from 'vitest';
import { emptyImage } from '../image/image.ts';
import { brokerConfigs } from './broker-configs.ts';
import { EffectiveConfigs } from './effective-configs.ts';
import { checkBrokerProperties, explainIneffectiveConfig } from './validate.ts';

const listeners = [
  { name: 'OPEN', protocol: 'PLAINTEXT' },
  { name: 'CLIENTS', protocol: 'SASL_SSL' },
  { name: 'EU.PARTNERS', protocol: 'SSL' },
];
const listenerNames = listeners.map(({ name }) => name);
const warningsFor = (name: string, value: string) => checkBrokerProperties(new Map([[name, value]]), listeners);

test.each([
  ['listener.name.open.max.connections', '5'],
  ['listener.name.clients.ssl.client.auth', 'required'],
  ['listener.name.eu.partners.ssl.client.auth', 'required'],
  ['listener.name.clients.connections.max.reauth.ms', '5'],
  ['listener.name.clients.scram-sha-512.connections.max.reauth.ms', '5'],
  ['plain.connections.max.reauth.ms', '5'],
])('%s=%s causes no warning', (name, value) => {
  expect(warningsFor(name, value)).toEqual([]);
});

test.each([
  ['listener.name.clients.connections.max.idle.ms', '5', 'cannot be set for one listener'],
  ['listener.name.clients.http.read.only', 'true', 'cannot be set for one listener'],
  ['listener.name.clients.plain.ssl.client.auth', 'required', 'Remove "plain."'],
  ['listener.name.clients.plain.sasl.oauthbearer.expected.issuer', 'ours', 'only to the mechanism oauthbearer'],
  ['listener.name.client.ssl.client.auth', 'required', 'no listener client here, only OPEN, CLIENTS, EU.PARTNERS'],
  ['listener.name.clients.scram-sha512.connections.max.reauth.ms', '5', 'no listener clients.scram-sha512'],
  ['listener.name.CLIENTS.ssl.client.auth', 'required', 'lower case'],
  ['listener.name.clients.PLAIN.connections.max.reauth.ms', '5', 'lower case'],
  ['listener.name.clients.ssl.client.authentication', 'required', 'check the spelling'],
  ['listener.name.open.ssl.client.auth', 'required', 'do not need TLS'],
  ['listener.name.open.sasl.enabled.mechanisms', 'PLAIN', 'do not log in with SASL'],
  ['ssl.client.auth', 'required', 'set listener.name.clients.ssl.client.auth'],
  ['allow.everyone.if.no.acl.found', 'false', 'every client has full access'],
])('%s=%s causes a warning: %s', (name, value, reason) => {
  expect(warningsFor(name, value)).toEqual([expect.stringContaining(reason)]);
});

test('a listener prefix on a broker-wide config causes a warning, at startup and at runtime', () => {
  const silent = [...brokerConfigs.values()].filter(({ name, scope, default: value }) => {
    if (scope !== 'broker') return false;
    const prefixed = `listener.name.clients.${name}`;
    if (explainIneffectiveConfig('broker', prefixed, listenerNames) === undefined) return true;
    return value !== null && warningsFor(prefixed, value).length === 0;
  });

  expect(silent.map(({ name }) => name)).toEqual([]);
});

test('a limit for one listener is separate from the broker-wide limit, and can change at runtime', () => {
  const properties = new Map(Object.entries({ 'max.connections': '100', 'listener.name.open.max.connections': '5' }));
  const configs = new EffectiveConfigs({ nodeId: 1, properties });
  const changed = new Map([['listener.name.open.max.connections', '7']]);
  const image = { ...emptyImage, configs: { of: () => changed } } as unknown as typeof emptyImage;

  expect(configs.ofListener('OPEN').own('max.connections')).toBe(5);
  expect(configs.ofListener('OPEN', image).own('max.connections')).toBe(7);
  expect(configs.ofListener('CLIENTS', image).own('max.connections')).toBeUndefined();
  expect(explainIneffectiveConfig('broker', 'listener.name.open.max.connections', listenerNames)).toBeUndefined();
});

test('code does not compile if it reads a config with a forbidden prefix, or without a required SASL mechanism', () => {
  const configs = new EffectiveConfigs({ nodeId: 1 }).ofListener('OPEN');

  // @ts-expect-error
  configs.get('connections.max.idle.ms');
  // @ts-expect-error
  configs.get('ssl.client.auth', 'PLAIN');
  // @ts-expect-error
  configs.get('connections.max.reauth.ms');
  expect(configs.get('connections.max.reauth.ms', 'PLAIN')).toBe(0);
});
