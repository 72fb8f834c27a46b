import { expect, test } from 'vitest';
import { parseJaasConfig, parseJaasFile } from './jaas-config.ts';

test.each([
  ['a.PlainLoginModule required user_alice="secret" user_bob="x;y=z";', { user_alice: 'secret', user_bob: 'x;y=z' }],
  [' a.PlainLoginModule  required\n username="a\\"b" \n password=plain ; ', { username: 'a"b', password: 'plain' }],
  ["a.PlainLoginModule required user_alice='it is';", { user_alice: 'it is' }],
  ['a.PlainLoginModule REQUIRED;', {}],
])('%s is parsed', (text, options) => {
  expect(parseJaasConfig(text)).toEqual({ module: 'a.PlainLoginModule', options: new Map(Object.entries(options)) });
});

test.each([
  'a.PlainLoginModule required user_alice="secret"',
  'a.PlainLoginModule required user_alice;',
  'a.PlainLoginModule required user_alice="secret;',
  'a.PlainLoginModule user_alice="secret";',
  '',
])('the error for %j does not contain the password', (text) => {
  expect(() => parseJaasConfig(text)).toThrow(/^not a JAAS configuration\. Use: LOGIN_MODULE required name="value" name="value";$/);
});

test('a JAAS file has sections with several modules, and comments outside of values', () => {
  const sections = parseJaasFile(`/* a { b */ KafkaServer { a.One required url="http://x;}"; // it's two\n a.Two required; }; Client {};`);

  expect([...sections]).toEqual([
    [
      'KafkaServer',
      [
        { module: 'a.One', options: new Map([['url', 'http://x;}']]) },
        { module: 'a.Two', options: new Map() },
      ],
    ],
    ['Client', []],
  ]);
});
