import { describe, expect, test, vi } from 'vitest';
import { type AccessControlEntry, type AclImage, Acls } from '#metadata';
import type { AclOperation, Resource } from '#protocol';
import { brokerPrincipal } from '#transport';
import { type Denial, StandardAuthorizer, type StandardAuthorizerOptions } from './standard-authorizer.ts';

const alice = { type: 'User', name: 'alice' };
const host = '10.0.0.7';

/** Parses `allow User:alice read topic orders*`. A name that ends with `*` is a prefix, unless it is only `*`. */
function parseAcl(text: string, index: number): AccessControlEntry {
  const [permission, principal, operation, resourceType, name = '', host = '*'] = text.split(' ');
  const isPrefix = name.length > 1 && name.endsWith('*');
  const resourceName = isPrefix ? name.slice(0, -1) : name;
  const patternType = isPrefix ? 'prefixed' : 'literal';
  return { id: String(index), permission, principal, operation, resourceType, resourceName, patternType, host } as AccessControlEntry;
}

function aclsOf(texts: readonly string[]): AclImage {
  return Acls.empty.with(new Map(texts.map((text, index) => [String(index), parseAcl(text, index)])));
}

function authorizer(texts: readonly string[], options: Partial<StandardAuthorizerOptions> = {}): StandardAuthorizer {
  const acls = aclsOf(texts);
  const superUsers = new Set(['User:admin']);
  return new StandardAuthorizer({ acls: () => acls, superUsers: () => superUsers, allowsWithoutAcls: false, ...options });
}

describe('a decision of StandardAuthorizer', () => {
  const orders: Resource = { topic: 'orders' };
  test.each<{ acls: string[]; operation: AclOperation; resource?: Resource; isAllowed: boolean; because: string }>([
    { acls: [], operation: 'read', isAllowed: false, because: 'there is no ACL' },
    { acls: ['allow User:alice read topic orders'], operation: 'read', isAllowed: true, because: 'an ACL allows it' },
    { acls: ['allow User:bob read topic orders'], operation: 'read', isAllowed: false, because: 'the ACL is for another user' },
    { acls: ['allow User:* read topic orders'], operation: 'read', isAllowed: true, because: 'the ACL is for every user' },
    { acls: ['allow User:alice read topic ord*'], operation: 'read', isAllowed: true, because: 'a prefixed ACL allows it' },
    { acls: ['allow User:alice read topic *'], operation: 'read', isAllowed: true, because: 'an ACL for all topics allows it' },
    {
      acls: ['allow User:alice read topic orders', 'deny User:* read topic *'],
      operation: 'read',
      isAllowed: false,
      because: 'any DENY wins, even a less specific one',
    },
    { acls: ['allow User:alice write topic orders'], operation: 'describe', isAllowed: true, because: 'WRITE implies DESCRIBE' },
    { acls: ['allow User:alice alter-configs topic orders'], operation: 'describe-configs', isAllowed: true, because: 'it is implied' },
    { acls: ['allow User:alice create topic orders'], operation: 'describe', isAllowed: false, because: 'CREATE implies nothing' },
    {
      acls: ['allow User:alice describe topic orders', 'deny User:alice read topic orders'],
      operation: 'describe',
      isAllowed: true,
      because: 'denying READ does not deny DESCRIBE',
    },
    {
      acls: ['allow User:alice all topic orders', 'deny User:alice all topic orders'],
      operation: 'describe',
      isAllowed: false,
      because: 'denying ALL denies every operation',
    },
    { acls: ['allow User:alice read topic orders 10.0.0.7'], operation: 'read', isAllowed: true, because: 'the host matches' },
    { acls: ['allow User:alice read topic orders 10.0.0.8'], operation: 'read', isAllowed: false, because: 'the host differs' },
    { acls: ['allow User:alice read group orders'], operation: 'read', isAllowed: false, because: 'the ACL is for a group' },
    {
      acls: ['allow User:alice alter cluster kafka-cluster'],
      operation: 'alter',
      resource: 'cluster',
      isAllowed: true,
      because: 'it matches',
    },
  ])('with $acls, authorizing $operation returns $isAllowed, because $because', ({ acls, operation, resource = orders, isAllowed }) => {
    expect(authorizer(acls).may(alice, host, operation, resource)).toBe(isAllowed);
  });

  test('allow.everyone.if.no.acl.found allows access only to resources without any ACL', () => {
    const decides = authorizer(['allow User:bob read topic orders'], { allowsWithoutAcls: true });

    expect(decides.may(alice, host, 'read', { topic: 'payments' })).toBe(true);
    expect(decides.may(alice, host, 'read', orders)).toBe(false);
  });

  test('super users and brokers have full access, even if an ACL denies it', () => {
    const decides = authorizer(['deny User:* all topic *', 'deny User:* all cluster kafka-cluster']);

    expect(decides.may({ type: 'User', name: 'admin' }, host, 'write', orders)).toBe(true);
    expect(decides.may(brokerPrincipal(2), host, 'cluster-action', 'cluster')).toBe(true);
    expect(decides.may(alice, host, 'write', orders)).toBe(false);
  });

  test('an IPv6 host matches in the short form and in the form that Java prints', () => {
    const acls = ['allow User:alice read topic short ::1', 'allow User:alice read topic long 0:0:0:0:0:0:0:1'];

    expect(authorizer(acls).may(alice, '::1', 'read', { topic: 'short' })).toBe(true);
    expect(authorizer(acls).may(alice, '::1', 'read', { topic: 'long' })).toBe(true);
    expect(authorizer(acls).may(alice, '::2', 'read', { topic: 'long' })).toBe(false);
  });

  test('changes when the ACLs change', () => {
    let rules = aclsOf([]);
    const decides = authorizer([], { acls: () => rules });
    expect(decides.may(alice, host, 'read', orders)).toBe(false);

    rules = aclsOf(['allow User:alice read topic orders']);

    expect(decides.may(alice, host, 'read', orders)).toBe(true);
  });

  test('each denial is reported with the deciding rule, unless the check only filters a list', () => {
    const denials: Denial[] = [];
    const decides = authorizer(['deny User:alice read topic orders'], { onDenial: (denial) => denials.push(denial) });

    decides.may(alice, host, 'read', orders, { isFilter: true });
    decides.may(alice, host, 'read', orders);
    decides.may(alice, host, 'read', { topic: 'other' });

    expect(denials.map(({ resourceName, rule }) => [resourceName, typeof rule === 'object' ? rule.permission : rule])).toEqual([
      ['orders', 'deny'],
      ['other', 'no ACL of the resource'],
    ]);
  });
});

describe('a client may write to at least one topic (KIP-679)', () => {
  test.each([
    { acls: [], isAllowed: false, because: 'there is no ACL' },
    { acls: ['allow User:alice write topic orders'], isAllowed: true, because: 'one topic is allowed' },
    { acls: ['allow User:alice write topic orders 10.0.0.8'], isAllowed: false, because: 'only another host is allowed' },
    { acls: ['allow User:alice write topic orders', 'deny User:* write topic orders'], isAllowed: false, because: 'this topic is denied' },
    { acls: ['allow User:alice write topic orders', 'deny User:* write topic ord*'], isAllowed: false, because: 'its prefix is denied' },
    { acls: ['allow User:alice write topic ord*', 'deny User:* write topic orders'], isAllowed: true, because: 'other topics are left' },
    { acls: ['allow User:alice write topic ord*', 'deny User:* write topic *'], isAllowed: false, because: 'all topics are denied' },
    { acls: ['allow User:alice write topic *', 'deny User:* write topic a*'], isAllowed: true, because: 'other topics are left' },
    { acls: ['allow User:alice read topic *'], isAllowed: false, because: 'only READ is allowed' },
  ])('mayOnAny returns $isAllowed with $acls, because $because', ({ acls, isAllowed }) => {
    expect(authorizer(acls).mayOnAny(alice, host, 'write', 'topic')).toBe(isAllowed);
  });

  test('mayOnAny returns true without any ACL if allow.everyone.if.no.acl.found is set', () => {
    expect(authorizer([], { allowsWithoutAcls: true }).mayOnAny(alice, host, 'write', 'topic')).toBe(true);
  });
});

test('authorizing groups with long names does not fill the memory of the broker', () => {
  const acls = aclsOf(['allow User:alice read group team*']);
  const matching = vi.fn(acls.matching.bind(acls));
  const counted = { matching, ofType: acls.ofType.bind(acls) };
  const decider = authorizer([], { acls: () => counted });
  const check = (group: string) => [1, 2].map(() => decider.may(alice, host, 'read', { group }));

  expect(check('team'.padEnd(249, 'x'))).toEqual([true, true]);
  expect(matching).toHaveBeenCalledTimes(1);
  expect(check('team'.padEnd(250, 'x'))).toEqual([true, true]);
  expect(matching).toHaveBeenCalledTimes(3);
});

test.each([
  { network: '10.0.0.0/8', address: '10.200.0.7', isInside: true },
  { network: '10.0.0.9/24', address: '10.0.0.0', isInside: true },
  { network: '10.0.0.0/24', address: '10.0.1.7', isInside: false },
  { network: 'fd00::/8', address: 'fd12::7', isInside: true },
  { network: 'fd00::/16', address: 'fd12::7', isInside: false },
  { network: '::/0', address: '10.0.0.7', isInside: false },
])('an ACL for the network $network applies to $address: $isInside', ({ network, address, isInside }) => {
  const mayRead = (...acls: string[]) => authorizer(acls).may(alice, address, 'read', { topic: 'orders' });

  expect(mayRead(`allow User:alice read topic orders ${network}`)).toBe(isInside);
  expect(mayRead('allow User:alice read topic orders', `deny User:* read topic orders ${network}`)).toBe(!isInside);
});
