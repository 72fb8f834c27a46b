import { topicErrorResponse } from '#broker/apis/groups/offset-commit.ts';
import { featureHandlers } from '#broker/assembly/handlers.ts';
import type { Context, Handler } from '#broker/requests/handler.ts';
import { type Api, KafkaError, type RequestOf, type ResponseOf } from '#protocol';
import { createPartitions } from '#protocol/apis/create-partitions.ts';
import { listTransactions } from '#protocol/apis/list-transactions.ts';
import { shareFetch } from '#protocol/apis/share-fetch.ts';
import { txnOffsetCommit } from '#protocol/apis/txn-offset-commit.ts';
import { alterClusterGoals } from '#protocol/extensions/cluster-goals.ts';
import { Partition } from '#replication';
import type { ReadOptions, ReadResult } from '#replication/read-log.ts';
import { type Mutant, replaceMethod } from './mutant.ts';

/** Wrong responses to single requests. They prove that the simulated clients check what they get. */
export const responseMutants: Readonly<Record<string, Mutant>> = {
  'high-watermark-off-by-one': {
    breaks: 'a fetch response has the offset of the last committed record as its high watermark',
    plant: () => changeRead(async (read, options, { highWatermark }) => ({ ...(await read(options)), highWatermark: highWatermark - 1n })),
  },
  'last-stable-offset-goes-back': {
    breaks: 'a fetch response without records has the last stable offset 0',
    plant: () =>
      changeRead(async (read, options) => {
        const found = await read(options);
        return found.records.length > 0 ? found : { ...found, lastStableOffset: 0n };
      }),
  },
  'log-start-is-out-of-range': {
    breaks: 'a fetch of the first record fails with OFFSET_OUT_OF_RANGE',
    plant: () =>
      changeRead(async (read, options, { logStartOffset }) => {
        if (options.fetchOffset === logStartOffset) throw new KafkaError('OFFSET_OUT_OF_RANGE');
        return read(options);
      }),
  },
  'tiered-records-are-out-of-range': {
    breaks: 'a fetch of records that are only in the bucket fails with OFFSET_OUT_OF_RANGE',
    plant: () =>
      changeRead(async (read, options, { log }) => {
        if (options.fetchOffset < log.logStartOffset) throw new KafkaError('OFFSET_OUT_OF_RANGE');
        return read(options);
      }),
  },
  'read-starts-too-late': {
    breaks: 'a fetch starts one offset after the requested one',
    plant: () =>
      changeRead((read, options, { highWatermark }) =>
        read(options.fetchOffset < highWatermark ? { ...options, fetchOffset: options.fetchOffset + 1n } : options),
      ),
  },
  'all-records-are-deleted': {
    breaks: 'DeleteRecords deletes all committed records, whatever offset it names',
    plant: () =>
      replaceMethod(
        Partition.prototype,
        'deleteRecordsBefore',
        (deleteBefore) =>
          function (this: Partition, _offset: bigint, ...rest: unknown[]) {
            return deleteBefore.call(this, this.highWatermark, ...rest);
          },
      ),
  },
  'partitions-are-not-added': {
    breaks: 'the controller only validates a CreatePartitions request',
    plant: () => changeHandler(createPartitions, (handle, request) => handle({ ...request, validateOnly: true })),
  },
  'state-filter-ignored': {
    breaks: 'ListTransactions lists the transactions in all states',
    plant: () => changeHandler(listTransactions, (handle, request) => handle({ ...request, stateFilters: [] })),
  },
  'locks-without-records': {
    breaks: 'ShareFetch locks records, but does not return them',
    plant: () =>
      changeHandler(shareFetch, async (handle, request) => {
        const response = (await handle(request)) as ResponseOf<typeof shareFetch>;
        const responses = response.responses.map((topic) => ({
          ...topic,
          partitions: topic.partitions.map((partition) => ({ ...partition, records: Buffer.alloc(0) })),
        }));
        return { ...response, responses };
      }),
  },
  'offsets-in-transaction-get-partition-error': {
    breaks: 'TxnOffsetCommit returns NOT_LEADER_OR_FOLLOWER if the group coordinator moves while it verifies the transaction',
    plant() {
      const untranslated = new WeakSet<KafkaError>();
      replaceMethod(
        Partition.prototype,
        'appendWhenVerified',
        (append) =>
          function (this: Partition, ...args: unknown[]) {
            return append.apply(this, args).catch((error: KafkaError) => {
              if (error.errorName === 'NOT_LEADER_OR_FOLLOWER') untranslated.add(error);
              throw error;
            });
          },
      );
      changeHandler(txnOffsetCommit, async (handle, request) => {
        try {
          return await handle(request);
        } catch (error) {
          if (!untranslated.has(error as KafkaError)) throw error;
          const { topics } = request as RequestOf<typeof txnOffsetCommit>;
          return { topics: topics.map((topic) => topicErrorResponse(topic, 'NOT_LEADER_OR_FOLLOWER')) };
        }
      });
    },
  },
  'retirement-is-dropped': {
    breaks: 'the controller confirms a retirement, but only balances the cluster',
    plant: () => changeHandler(alterClusterGoals, (handle, request) => handle({ ...request, retire: [], balance: true })),
  },
  'goals-are-rejected': {
    breaks: 'the controller rejects valid goals',
    plant: () => changeHandler(alterClusterGoals, () => Promise.reject(new KafkaError('POLICY_VIOLATION'))),
  },
};

type Read = (options: ReadOptions) => Promise<ReadResult>;

function changeRead(change: (read: Read, options: ReadOptions, partition: Partition) => Promise<ReadResult>): void {
  replaceMethod(
    Partition.prototype,
    'read',
    (read) =>
      function (this: Partition, options: ReadOptions) {
        return change(async (changed) => read.call(this, changed), options, this);
      },
  );
}

function changeHandler(api: Api, change: (handle: (request: object) => unknown, request: object) => unknown): void {
  const unbound = featureHandlers.find((each) => each.api === api)!;
  replaceMethod(unbound, 'bind', (bind) => (dependencies: unknown) => {
    const bound: Handler = bind(dependencies);
    return {
      ...bound,
      handle: (request: object, context: Context) => change((changed) => bound.handle(changed as never, context), request),
    };
  });
}
