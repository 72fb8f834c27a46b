import { expect, test } from 'vitest';
import type { Acl } from './acl-rules.ts';
import { explainUnusableUserName, explainUselessAcl } from './usable-access.ts';

const deny: Acl = {
  resourceType: 'topic',
  resourceName: 'orders',
  patternType: 'literal',
  principal: 'User:bob',
  host: '*',
  operation: 'read',
  permission: 'deny',
};

test.each<[Partial<Acl>, string, string]>([
  [{ resourceName: 'a,b' }, 'topic', 'this is a list'],
  [{ resourceName: 'a, b', patternType: 'prefixed' }, 'topic', 'this is a list'],
  [{ resourceName: '*-events' }, 'topic', 'no topic can have this name'],
  [{ resourceName: 'orders-*' }, 'topic', 'a literal name is no pattern'],
  [{ resourceName: 'orders ' }, 'topic', 'no topic can have this name'],
  [{ resourceName: '..' }, 'topic', 'no topic can have this name'],
  [{ resourceName: 'a'.repeat(250), patternType: 'prefixed' }, 'topic', 'more than 249'],
  [{ resourceType: 'group', resourceName: '*', patternType: 'prefixed' }, 'group', 'no prefix'],
  [{ resourceType: 'group', resourceName: '' }, 'group', 'empty'],
  [{ resourceType: 'group', operation: 'write' }, 'deny', 'no such operation'],
  [{ host: 'db.example.org' }, 'host', 'IP addresses'],
  [{ host: '10.0.0.1,10.0.0.2' }, 'host', 'IP addresses'],
  [{ host: '0.0.0.0' }, 'host', 'IP addresses'],
  [{ principal: 'bob' }, 'user', 'type User'],
  [{ principal: 'User:' }, 'user', 'empty'],
  [{ principal: 'User: bob' }, 'user', 'space'],
  [{ principal: 'User:user:bob' }, 'user', 'capital U'],
  [{ principal: 'User:bob, carol' }, 'user', 'this is a list'],
  [{ principal: 'User:CN=a;User:CN=b' }, 'user', 'this is a list'],
  [{ principal: 'User:svc-*' }, 'user', 'no patterns'],
  [{ principal: 'User:CN=a, OU=b' }, 'user', 'no spaces around its commas'],
])('an ACL with %j matches nothing', (change, part, problem) => {
  expect(explainUselessAcl({ ...deny, ...change })).toMatchObject({ part, problem: expect.stringContaining(problem) });
});

test.each<Partial<Acl>>([
  { resourceName: '*' },
  { resourceName: '.', patternType: 'prefixed' },
  { resourceName: 'shop/money.proto' },
  { resourceType: 'group', resourceName: 'billing, eu' },
  { resourceType: 'transactionalId', resourceName: 'app:1,2', operation: 'write' },
  { principal: 'User:*' },
  { principal: 'User:CN=a,OU=b' },
  { principal: 'User:CN=*.example.org,O=Acme\\, Inc.,L=New York' },
  { principal: 'User:system:serviceaccount:shop:billing' },
  { principal: 'User:auth0|5f7c' },
  { host: 'fd00::/8' },
])('an ACL with %j is accepted', (change) => {
  expect(explainUselessAcl({ ...deny, ...change })).toBeUndefined();
});

test.each(['', ' ', 'bob ', '\tbob', 'bob\n', 'bo\u200bb', 'svc:app', 'User:bob', 'bob,carol', '*'])('no new user is named %j', (name) => {
  expect(explainUnusableUserName(name)).toBeDefined();
});

test.each(['alice@example.org', 'Ørjan Berg', 'CN=a,OU=b', 'team/app', 'a=b'])('a new user may be named %j', (name) => {
  expect(explainUnusableUserName(name)).toBeUndefined();
});
