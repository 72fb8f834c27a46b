import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { useCluster } from 'kafka-lite-cluster/node-test';

const cluster = useCluster({ storage: 'disk', topics: ['orders'], timeout: 120_000 });
/** Writes a record, and returns the number of records in the topic. */
const write = async () => Number((await cluster.produce('orders', 'paid'))[0].offset) + 1;

test('subtests see the records of their test', async (context) => {
  await write();
  await context.test('first', async (inner) => {
    await inner.test('nested', async () => assert.equal(await write(), 2));
  });
  await context.test('second', async () => assert.equal(await write(), 3));
});

test('a test that skips itself', async (context) => {
  assert.equal(await write(), 1);
  context.skip();
});

describe('a suite', () => {
  test('starts with an empty topic', async () => assert.equal(await write(), 1));
  test('resets between its tests', async () => assert.equal(await write(), 1));
});
