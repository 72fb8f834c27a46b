import { expect, test } from 'vitest';
import { parseJaasConfig } from '../sasl/jaas-config.ts';
import { formatJaasConfig, formatProperties } from './java-settings.ts';

test('a password with quotes and backslashes stays the same in sasl.jaas.config', () => {
  const password = 'a "quoted" \\ one;';

  expect(parseJaasConfig(formatJaasConfig('PLAIN', { username: 'alice', password })).options.get('password')).toBe(password);
});

test('properties files contain only ASCII, because Java reads them as ISO 8859-1', () => {
  expect(formatProperties({ 'sasl.password': 'schlüssel\\\n€' })).toBe('sasl.password=schl\\u00fcssel\\\\\\n\\u20ac\n');
});
