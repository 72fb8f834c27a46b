import { expect, test } from 'vitest';
import { parseNewAcls } from './acl-flags.ts';

const hostsOf = (...host: string[]) => parseNewAcls({ user: ['alice'], deny: 'read', topic: ['orders'], host }).map((acl) => acl.host);

test('an ACL applies to IP addresses and networks', () => {
  expect(hostsOf('10.0.0.7', 'fd00::7', '::ffff:10.0.0.8', '10.0.0.0/8', '*')).toEqual([
    '10.0.0.7',
    'fd00::7',
    '10.0.0.8',
    '10.0.0.0/8',
    '*',
  ]);
});

test.each(['10.0.0.0/33', 'client.example.org', '10.0.0.*', ''])(
  'an ACL with the host "%s" is rejected, because it would deny nothing',
  (host) => {
    expect(() => hostsOf(host)).toThrow(`--host=${host}: an ACL can only contain IP addresses`);
  },
);
