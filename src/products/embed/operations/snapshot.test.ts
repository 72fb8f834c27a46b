import { expect, test } from 'vitest';
import { memoryDisk } from '#platform';
import { SimulatedDisk } from '#simulated';
import { copyDirectory } from './snapshot.ts';

test('a snapshot with both topics "orders" and "Orders" can be copied only to a case-sensitive disk', () => {
  const source = memoryDisk();
  for (const name of ['Orders-0', 'orders-0']) source.makeDirectory(`/data/${name}`);
  const copyTo = (personality: 'linux' | 'macos') => () => copyDirectory(source, '/data', new SimulatedDisk({ personality }), '/copy');

  expect(copyTo('linux')).not.toThrow();
  expect(copyTo('macos')).toThrow('this disk ignores case, so orders-0 collides');
});
