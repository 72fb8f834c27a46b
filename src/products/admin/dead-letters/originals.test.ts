import { expect, test } from 'vitest';
import { FakeCluster } from '#client/testing.ts';
import { Originals } from './originals.ts';

test('a dead letter is never resent to an internal topic', async () => {
  const cluster = new FakeCluster();
  cluster.addTopic('_schemas', 1);
  const headers = [{ key: '__dlq.errors.topic', value: Buffer.from('_schemas') }];
  const letter = { offset: 0n, timestamp: 0n, key: null, value: Buffer.from('forged'), headers };

  expect(await new Originals(cluster, 'dlq', ['_schemas']).of(letter)).toEqual({ reason: '_schemas is an internal topic' });
});
