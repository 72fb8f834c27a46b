import { expect, test } from 'vitest';
import { parsePrincipalMapping } from './principal-mapping.ts';

const example = [
  'RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/',
  'RULE:^CN=(.*?),OU=Admin,O=(.*?),L=(.*?)$/$1@$2/L',
  'RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U',
  'DEFAULT',
].join(', ');

// The expected names are the output of SslPrincipalMapper in Apache Kafka 4.3.1.
test.each([
  { rules: example, name: 'CN=kafka,OU=ServiceUsers,O=Org', expected: 'kafka' },
  { rules: example, name: 'CN=Adm,OU=Admin,O=Ex,L=Berlin', expected: 'adm@ex' },
  { rules: example, name: 'X=1,cn=duke,C=DE', expected: 'DUKE' },
  { rules: example, name: 'OU=x', expected: 'OU=x' },
  { rules: 'RULE:(.*)/$1x/', name: 'abc', expected: 'abcxx' },
  { rules: 'RULE:^CN=([^,]+).*$/$1@$4/', name: 'CN=ab,O=c', expected: 'ab@$4' },
  { rules: 'RULE:^CN=(\\w+)\\/(\\w+)$/$2\\/$1/', name: 'CN=a/b', expected: 'b/a' },
  { rules: 'RULE:^CN=(.*)$/$12/', name: 'CN=ab', expected: 'ab2' },
  { rules: 'RULE:^CN=(.*)$/user-\\$$1/', name: 'CN=ab', expected: 'user-$ab' },
  { rules: 'RULE:x/y/', name: 'CN=ab', expected: undefined },
  { rules: '', name: 'CN=ab', expected: undefined },
])('with ssl.principal.mapping.rules=$rules, $name is the user $expected', ({ rules, name, expected }) => {
  expect(parsePrincipalMapping(rules)(name)).toBe(expected);
});

test.each([
  'RULE:abc',
  'DEFAULT RULE:a/b/',
  'RULE:a/b/X',
  'RULE:a/b/LU',
  'lower',
  'RULE:CN=(.*),OU=x/$1/L,foo',
  'RULE:CN=(?=x)/y/',
  'RULE:CN=.*/$1/',
])('the rule %s is rejected', (rules) => {
  expect(() => parsePrincipalMapping(rules)).toThrow('ssl.principal.mapping.rules=');
});

test('a certificate name chosen by a client cannot make a mapping rule slow to evaluate', () => {
  const mapping = parsePrincipalMapping('RULE:^CN=(a+)+$/$1/');

  expect(mapping(`CN=${'a'.repeat(5000)}!`)).toBeUndefined();
});
