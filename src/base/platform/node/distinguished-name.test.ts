import { X509Certificate } from 'node:crypto';
import type { JsonName } from '@peculiar/x509';
import { expect, test } from 'vitest';
import { TestAuthority } from '../testing.ts';
import { subjectOf } from './distinguished-name.ts';

// The expected names are the output of X509Certificate.getSubjectX500Principal().getName() in Java 17.
test.each<{ subject: object[]; expected: string }>([
  { subject: [{ CN: ['plain'] }], expected: 'CN=plain' },
  {
    subject: [{ C: ['US'] }, { ST: ['California'] }, { O: ['Example, Inc.'] }, { OU: ['Sales'] }, { CN: ['alice'] }],
    expected: 'CN=alice,OU=Sales,O=Example\\, Inc.,ST=California,C=US',
  },
  {
    subject: [{ DC: ['com'] }, { CN: [{ utf8String: 'Bob "B" <x>; #1 \\ a=b' }] }],
    expected: 'CN=Bob \\"B\\" \\<x\\>\\; \\#1 \\\\ a\\=b,DC=com',
  },
  { subject: [{ O: ['Müller GmbH'] }, { CN: [' leading and trailing '] }], expected: 'CN=\\ leading and trailing\\ ,O=Müller GmbH' },
  { subject: [{ CN: ['日本語'] }, { O: ['x'], OU: ['y'] }], expected: 'O=x+OU=y,CN=日本語' },
  {
    subject: [{ CN: ['service'] }, { '1.2.840.113549.1.9.1': [{ ia5String: 'ops@example.com' }] }],
    expected: '1.2.840.113549.1.9.1=#160f6f7073406578616d706c652e636f6d,CN=service',
  },
])('the subject of a certificate is written as in Java: $expected', async ({ subject, expected }) => {
  const authority = await TestAuthority.create();

  const { cert } = await authority.issue(subject as JsonName);

  expect(subjectOf(new X509Certificate(cert).raw)).toBe(expected);
});
