import { expect, test } from 'vitest';
import { listenerSecurityOf } from './listener-protocol.ts';

const map = 'listener.security.protocol.map';
const interBroker = 'security.inter.broker.protocol';

test.each([
  { name: 'PLAINTEXT', settings: {}, protocol: 'PLAINTEXT', because: 'the name is a protocol' },
  { name: 'SASL_SSL', settings: {}, protocol: 'SASL_SSL', because: 'the name is a protocol' },
  { name: 'INSIDE', settings: {}, protocol: 'PLAINTEXT', because: 'it is the default' },
  {
    name: 'INSIDE',
    settings: { [interBroker]: 'SASL_SSL' },
    protocol: 'SASL_SSL',
    because: 'a secure cluster has no open listener by default',
  },
  { name: 'INSIDE', settings: { [map]: 'OUTSIDE:PLAINTEXT, INSIDE:ssl' }, protocol: 'SSL', because: 'the map contains it' },
  { name: 'PLAINTEXT', settings: { [map]: 'PLAINTEXT:SSL' }, protocol: 'SSL', because: 'the map overrides the name' },
  { name: 'PLAINTEXT', settings: { [map]: 'plaintext:SASL_SSL' }, protocol: 'SASL_SSL', because: 'the map may use lower case' },
  { name: 'plaintext', settings: { [map]: 'PLAINTEXT:SASL_SSL' }, protocol: 'SASL_SSL', because: 'the name may use lower case' },
])('the listener $name with $settings uses $protocol: $because', ({ name, settings, protocol }) => {
  expect(listenerSecurityOf(name, new Map(Object.entries(settings as unknown as Record<string, string>)))).toEqual({ name, protocol });
});

test.each([
  {
    settings: { [map]: 'INSIDE:SSL' },
    error: 'listener.security.protocol.map=INSIDE:SSL: has no entry for the listener OUTSIDE. Add OUTSIDE:',
  },
  { settings: { [map]: 'OUTSIDE:TLS' }, error: 'the security protocol TLS does not exist' },
])('the listener OUTSIDE with $settings is rejected: $error', ({ settings, error }) => {
  expect(() => listenerSecurityOf('OUTSIDE', new Map(Object.entries(settings as unknown as Record<string, string>)))).toThrow(error);
});
