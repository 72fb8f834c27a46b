import { expect, test } from 'vitest';
import type { RequestedPartition } from './cached-partitions.ts';
import { FetchPositions } from './fetch-positions.ts';

test('the number of tracked fetch positions is limited, and closing a connection frees its positions', () => {
  const positions = new FetchPositions({ monotonic: () => 0 }, 1);
  const connect = (clientId: string) => {
    let close = () => {};
    const connection = { remote: { host: 'here', port: 1 }, onClose: (callback: () => void) => (close = callback) };
    const fetch = (fetchOffset: bigint) => {
      const requested = { topic: '', topicId: 'id', partition: 0, fetchOffset } as RequestedPartition;
      const found = { partitionIndex: 0, errorCode: 'NONE', highWatermark: 9n, records: Buffer.alloc(1) } as const;
      positions.record(connection, { clientId, maxWaitMs: 500 }, new Map([[{ requested }, { found }]]), () => 'orders');
    };
    return { fetch, close: () => close() };
  };
  const [first, second] = [connect('first'), connect('second')];
  for (const offset of [3n, 7n]) for (const client of [first, second]) client.fetch(offset);

  expect(positions.consumersOf(['orders-0'])).toMatchObject([
    { clientId: 'first', fetches: [{ firstOffset: '3', offset: '7', limit: '9' }] },
  ]);
  first.close();
  second.fetch(8n);
  expect(positions.consumersOf(['orders-0'])).toMatchObject([{ clientId: 'second' }]);
});
