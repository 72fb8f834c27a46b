import { buildRecordBatch, zeroUuid } from '#protocol';
import { addPartitionsToTxn } from '#protocol/apis/add-partitions-to-txn.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteRecords } from '#protocol/apis/delete-records.ts';
import { describeTransactions } from '#protocol/apis/describe-transactions.ts';
import { endTxn } from '#protocol/apis/end-txn.ts';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { produce } from '#protocol/apis/produce.ts';
import { type ComparisonCase, poll, send } from '../case.ts';
import type { Side } from '../side.ts';

export const topic = 'payments';
/** Transactions of these producers time out after this time. */
const shortTimeoutMs = 300;

/** Requests of one transactional producer, in the versions of a client with or without transaction version 2 (KIP-890). */
class Producer {
  readonly #id: string;
  readonly #hasVersion2: boolean;

  constructor(id: string, hasVersion2: boolean) {
    this.#id = `${id}-${hasVersion2 ? 'v2' : 'v1'}`;
    this.#hasVersion2 = hasVersion2;
  }

  /** Gets a producer id. With `recover`, the request contains the current producer id and epoch, plus this number. */
  init(name: string, { recover, timeoutMs = 60_000 }: { recover?: number; timeoutMs?: number } = {}): ComparisonCase {
    return send(
      `${this.#id}: ${name}`,
      initProducerId,
      5,
      (side) => ({
        transactionalId: this.#id,
        transactionTimeoutMs: timeoutMs,
        ...(recover === undefined ? {} : this.#current(side, recover)),
      }),
      (response, side) => this.#keep(response, side),
    );
  }

  /** Writes a record in a transaction, which starts with it if there is none. */
  write(name: string, { epoch = 0, sequence = 0 }: { epoch?: number; sequence?: number } = {}): ComparisonCase[] {
    const add = send(`${this.#id}: add the partition to write ${name}`, addPartitionsToTxn, 3, (side) => {
      const { producerId, producerEpoch } = this.#current(side, epoch);
      return {
        v3AndBelowTransactionalId: this.#id,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: topic, partitions: [0] }],
      };
    });
    const write = send(`${this.#id}: write ${name}`, produce, this.#hasVersion2 ? 12 : 11, (side) => {
      const input = { ...this.#current(side, epoch), baseSequence: sequence, isTransactional: true, timestamp: 1_700_000_000_000 };
      const records = buildRecordBatch({ ...input, records: [{ key: null, value: name }] });
      return {
        transactionalId: this.#id,
        acks: -1,
        timeoutMs: 10_000,
        topicData: [{ name: topic, topicId: zeroUuid, partitionData: [{ index: 0, records }] }],
      };
    });
    return this.#hasVersion2 ? [write] : [add, write];
  }

  /** Commits or aborts the transaction. */
  end(name: string, committed: boolean, { epoch = 0 }: { epoch?: number } = {}): ComparisonCase {
    return send(
      `${this.#id}: ${name}`,
      endTxn,
      this.#hasVersion2 ? 5 : 4,
      (side) => ({ transactionalId: this.#id, ...this.#current(side, epoch), committed }),
      (response, side) => this.#keep(response, side),
    );
  }

  /** Waits until the markers of the transaction are written. */
  ended(name: string): ComparisonCase {
    const request = { transactionalIds: [this.#id] };
    return poll(`${this.#id}: ${name}`, describeTransactions, 0, request, ({ transactionStates: [state] }) =>
      /^(Complete|Empty)/.test(state?.transactionState ?? ''),
    );
  }

  #current(side: Side, epoch: number): { producerId: bigint; producerEpoch: number } {
    return { producerId: BigInt(side.id(`${this.#id}.id`)), producerEpoch: Number(side.id(`${this.#id}.epoch`)) + epoch };
  }

  #keep({ producerId, producerEpoch }: { producerId: bigint; producerEpoch: number }, side: Side): void {
    if (producerId < 0n) return;
    side.ids.set(`${this.#id}.id`, String(producerId));
    side.ids.set(`${this.#id}.epoch`, String(producerEpoch));
  }
}

function casesOf(hasVersion2: boolean): ComparisonCase[] {
  const plain = new Producer('plain', hasVersion2);
  const slow = new Producer('slow', hasVersion2);
  const committing = new Producer('committing', hasVersion2);
  const recovering = new Producer('recovering', hasVersion2);
  const restarting = new Producer('restarting', hasVersion2);
  const aborting = new Producer('aborting', hasVersion2);
  const previous = hasVersion2 ? -1 : 0;
  return [
    plain.init('get a producer id'),
    plain.end('commit without a transaction', true),
    plain.end('abort without a transaction', false),
    plain.ended('after an abort without a transaction'),
    ...plain.write('the first record'),
    plain.end('commit', true),
    plain.ended('after a commit'),
    plain.end('repeat the commit', true, { epoch: previous }),
    plain.end('abort the committed transaction', false, { epoch: previous }),
    plain.end('commit in a future epoch', true, { epoch: 1 }),
    plain.init('get the next epoch', { recover: 0 }),
    ...plain.write('in an old epoch', { epoch: -1, sequence: 1 }),
    plain.init('repeat the request for the next epoch', { recover: -1 }),
    plain.init('get the next epoch with a future epoch', { recover: 7 }),
    plain.init('get the next epoch with a fenced epoch', { recover: -2 }),

    slow.init('get a producer id with a short timeout', { timeoutMs: shortTimeoutMs }),
    ...slow.write('before the timeout'),
    slow.ended('after the timeout'),
    ...slow.write('after the timeout', { sequence: 1 }),
    slow.end('abort after the timeout', false),
    ...slow.write('after the abort'),
    slow.end('commit after the abort', true),

    committing.init('get a producer id with a short timeout', { timeoutMs: shortTimeoutMs }),
    ...committing.write('before the timeout'),
    committing.ended('after the timeout'),
    committing.end('commit after the timeout', true),
    committing.init('start again'),

    recovering.init('get a producer id with a short timeout', { timeoutMs: shortTimeoutMs }),
    ...recovering.write('before the timeout'),
    recovering.ended('after the timeout'),
    recovering.init('get the next epoch after the timeout', { recover: 0 }),
    ...recovering.write('in the next epoch'),
    recovering.end('commit in the next epoch', true),

    restarting.init('get a producer id'),
    ...restarting.write('before the restart'),
    restarting.init('abort the open transaction'),
    restarting.ended('after the restart'),
    ...restarting.write('after the restart', { sequence: 1 }),
    restarting.end('abort as the old producer', false),
    restarting.end('commit as the old producer', true),
    restarting.init('restart'),
    restarting.end('commit as the old producer', true, { epoch: -2 }),
    ...restarting.write('and get the next epoch during a transaction'),
    restarting.init('get the next epoch during a transaction', { recover: 0 }),
    restarting.ended('after getting the next epoch'),
    restarting.init('repeat the request for the next epoch', { recover: 0 }),

    aborting.init('get a producer id'),
    ...aborting.write('before the abort'),
    aborting.end('abort', false),
    aborting.ended('after the abort'),
    ...aborting.write('another record with the aborted sequence'),
    aborting.end('abort again', false),
    aborting.ended('after the second abort'),
  ];
}

export const transactionCases: readonly ComparisonCase[] = [
  send('create a topic for transactions', createTopics, 7, {
    // Keep the records in one segment despite their old timestamps, because a share group reads them later.
    topics: [
      {
        name: topic,
        numPartitions: 1,
        replicationFactor: 1,
        assignments: [],
        configs: [
          { name: 'retention.ms', value: '-1' },
          { name: 'segment.ms', value: String(Number.MAX_SAFE_INTEGER) },
        ],
      },
    ],
    timeoutMs: 10_000,
  }),
  {
    ...send('heartbeat before the first coordinator', heartbeat, 4, { groupId: 'early', generationId: 1, memberId: 'a' }),
    isSentOnce: true,
  },
  { ...send('find the first coordinator', findCoordinator, 4, { keyType: 1, coordinatorKeys: ['plain-v2'] }), isSentOnce: true },
  poll('find the transaction coordinator', findCoordinator, 4, { keyType: 1, coordinatorKeys: ['plain-v2'] }, ({ coordinators }) =>
    coordinators.every(({ errorCode }) => errorCode === 'NONE'),
  ),
  ...casesOf(true),
  ...casesOf(false),
  send('delete records of an internal topic', deleteRecords, 2, {
    topics: [{ name: '__transaction_state', partitions: [{ partitionIndex: 0, offset: -1n }] }],
    timeoutMs: 10_000,
  }),
];
