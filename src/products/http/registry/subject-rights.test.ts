import { expect, test } from 'vitest';
import { resourceOfSubject } from './subject-rights.ts';

test.each([
  ['orders-value', 'orders'],
  ['orders-eu-key', 'orders-eu'],
  ['orders-com.shop.Order', 'orders'],
  ['orders-Order', 'orders'],
  ['com.shop.Order', 'com.shop.Order'],
  ['common-types', 'common-types'],
  ['common-types.proto', 'common-types.proto'],
  [':.staging:orders-value', 'orders'],
  [':*:orders-value', 'orders'],
  [':.::.staging:orders-value', 'orders'],
  ['x'.repeat(300), 'x'.repeat(247)],
])('the subject %s uses the ACLs of the topic %s', (subject, topic) => {
  expect(resourceOfSubject(subject)).toEqual({ topic });
});

test.each([undefined, ':.staging:', ':.staging', ':.__GLOBAL:', ':.:'])('the scope %s uses the ACLs of the cluster', (subject) => {
  expect(resourceOfSubject(subject)).toBe('cluster');
});
