import { afterEach, beforeEach, expect, test } from 'vitest';
import type { FakePartition } from '#client/testing.ts';
import { buildEndTransactionMarker } from '#protocol';
import type { RecordPage } from '../client/index.ts';
import { eventsIn, type RecordServer, startRecordServer } from './testing.ts';

const uncommitted = 'isolation=read_uncommitted';

let server: RecordServer;
let log: FakePartition;
/** First offsets of the open transactions, by producer id. */
const open = new Map<bigint, bigint>();

beforeEach(async () => {
  server = await startRecordServer();
  log = server.cluster.addTopic('ledger', 1)[0]!;
  open.clear();
  server.cluster.intercept = ({ api }) => {
    if (api !== 'DescribeProducers') return undefined;
    const activeProducers = Array.from(open, ([producerId, currentTxnStartOffset]) => ({ producerId, currentTxnStartOffset }));
    return { topics: [{ name: 'ledger', partitions: [{ partitionIndex: 0, errorCode: 'NONE', activeProducers }] }] };
  };
});
afterEach(() => server.close());

function append(batch: Parameters<RecordServer['cluster']['append']>[2]): void {
  server.cluster.append('ledger', 0, batch);
  log.lastStableOffset = open.values().next().value ?? log.highWatermark;
}

function write(value: string, producerId?: bigint): void {
  if (producerId !== undefined && !open.has(producerId)) open.set(producerId, log.highWatermark);
  const transaction = producerId === undefined ? {} : { producerId, producerEpoch: 0, isTransactional: true };
  append({ records: [{ value: Buffer.from(value), timestamp: 1n }], ...transaction });
}

function end(producerId: bigint, type: 'COMMIT' | 'ABORT'): void {
  if (type === 'ABORT') log.aborted.push({ producerId, firstOffset: open.get(producerId)! });
  open.delete(producerId);
  append(buildEndTransactionMarker({ type, producerId, producerEpoch: 0, coordinatorEpoch: 0, timestamp: 1n }));
}

const get = (path: string) => fetch(`${server.url}/v1/topics/ledger/${path}`);
const readPage = async (query = '') => (await (await get(`records?${query}`)).json()) as RecordPage;
const readStates = async (query = '') =>
  (await readPage(`${uncommitted}&${query}`)).records.map(({ value, transaction }) =>
    transaction === null ? value : `${value} ${transaction?.state} ${transaction?.producerId}`,
  );

test('with read_uncommitted, each record has its transaction state, even if it follows a transaction that is still open', async () => {
  write('a', 1n);
  end(1n, 'ABORT');
  write('b', 2n);
  end(2n, 'COMMIT');
  write('c', 3n);
  write('plain');
  write('d', 2n);
  write('e', 2n);
  end(2n, 'ABORT');
  write('f', 2n);
  end(2n, 'COMMIT');
  write('g', 2n);

  expect(await readStates()).toEqual([
    ...['a aborted 1', 'null abortMarker 1', 'b committed 2', 'null commitMarker 2', 'c open 3', 'plain'],
    ...['d aborted 2', 'e aborted 2', 'null abortMarker 2', 'f committed 2', 'null commitMarker 2', 'g open 2'],
  ]);
  expect(await readStates('contains=d')).toEqual(['d aborted 2']);
  expect(await readStates('from=newest:2&until=latest')).toEqual(['null commitMarker 2', 'g open 2']);
  expect((await get(`partitions/0/records/0?${uncommitted}`)).headers.get('kafka-record')).toContain('"state":"aborted"');
});

test("the search for a transaction marker stops after 16 MiB, and the record's state is then unknown", async () => {
  write('open', 1n);
  write('far', 2n);
  for (let count = 0; count < 17; count++) write('x'.repeat(1024 * 1024));
  end(2n, 'COMMIT');

  expect(await readStates('limit=2')).toEqual(['open open 1', 'far unknown 2']);
});

test('without read_uncommitted, a page says that an open transaction hides further records', async () => {
  write('a');
  expect(await readPage()).not.toHaveProperty('blocked');
  write('b', 1n);
  write('c');

  const { records, blocked } = await readPage();

  expect(records.map(({ value, transaction }) => [value, transaction])).toEqual([['a', undefined]]);
  expect(blocked).toEqual([{ topic: 'ledger', partition: 0, lastStableOffset: 1, highWatermark: 3 }]);
  expect(await (await get('partitions/0/records/2')).text()).toContain('An open transaction hides it');
});

test('a stream with read_uncommitted delivers the new records of an open transaction, and then its marker', async () => {
  write('old', 1n);
  const stream = await server.read(`/v1/topics/ledger/records?${uncommitted}`, 'text/event-stream');
  const received = () => eventsIn(stream.text).map(({ data }) => data);

  write('new', 1n);
  await expect.poll(received).toMatchObject([{ value: 'new', transaction: { state: 'open' } }]);
  end(1n, 'ABORT');

  await expect.poll(() => received()[1]).toMatchObject({ key: null, transaction: { state: 'abortMarker' } });
  stream.stop();
});
