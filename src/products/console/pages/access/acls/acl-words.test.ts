import { expect, test } from 'vitest';
import type { Acl } from '#http/client/index.ts';
import { describeAcl, operationsOf } from './acl-words.ts';

const acl: Acl = {
  resourceType: 'topic',
  resourceName: 'orders',
  patternType: 'literal',
  principal: 'User:alice',
  host: '*',
  operation: 'write',
  permission: 'allow',
};

test.each([
  [{}, 'alice can write records to topic orders.'],
  [{ resourceName: '*', principal: 'User:*', operation: 'read' }, 'Everyone can read records of all topics.'],
  [{ resourceName: 'a$&', patternType: 'prefixed', permission: 'deny' }, 'alice cannot write records to all topics that start with a$&.'],
  [{ resourceType: 'group', operation: 'read', host: '10.0.0.5' }, 'alice can join group orders, and commit its offsets from 10.0.0.5.'],
  [{ resourceType: 'cluster', operation: 'create' }, 'alice can create any topic.'],
  [{ resourceType: 'user', operation: 'describe' }, 'alice can use DESCRIBE on user orders.'],
] as const)('%o means: %s', (given, text) => {
  expect(describeAcl({ ...acl, ...given })).toBe(text);
});

test('the description of an ACL operation says what the operation allows', () => {
  expect(operationsOf('transactionalId')).toMatchObject({
    'two-phase-commit': 'TWO_PHASE_COMMIT: use two-phase commits with transactional id',
  });
});
