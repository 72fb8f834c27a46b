/** The faults that `explore` injects. Each fault has only effects that a real Kafka cluster or a real restart of the service can have. */
import type { InterceptedRequest, Outcome } from '#broker';
import { nameOf, Producer, sendToTransactionCoordinator } from '#client';
import { ignoreError, sleep } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';
import { endTxn } from '#protocol/apis/end-txn.ts';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import type { ProduceRequest } from '#protocol/apis/produce.ts';
import { leaderOf } from '../emptied-topics.ts';
import { untilAllMarkersWritten } from '../ending-transactions.ts';
import { createErrorResponse } from '../error-response.ts';
import type { PlacedRecords, ProducedRecord } from '../produce-records.ts';
import type { FaultKind } from './api.ts';
import { contentOfRecord, restoreOrderAcrossKeys } from './repeats.ts';
import type { FaultHooks, Stage } from './stage.ts';
import type { Write } from './trace.ts';

/**
 * How long a producer may retry before its service is restarted. A correct service survives any restart, so this value only affects which
 * bugs are found.
 */
const retryMs = 1_500;
/**
 * How long writes keep failing after the service was asked to stop. After this time they succeed, so that a handler that retries forever
 * can finish.
 */
const outageAfterStopMs = 500;
/** How long to wait for a commit. It is longer than the default interval of automatic commits, 5 s. */
const autoCommitMs = 5_500;
/**
 * Extra time for a producer to recover from an aborted transaction. The producer may need a new epoch, and librdkafka backs off for 0.5 s
 * before it asks again.
 */
const abortMs = 700;
const maxLateMs = 3_000;
const refetchMs = 10;

type CreateFault = (stage: Stage, place: string, at: number) => FaultHooks;

export const faults: Record<FaultKind, CreateFault> = {
  restart: (stage, topic, number) =>
    afterInput(stage, topic, number, async () => {
      await stage.untilIdle();
      stage.happen('the service is restarted');
      await stage.restart();
    }),

  duplicate: (stage, topic, number) =>
    afterInput(stage, topic, number, async (last) => {
      stage.happen('the producer retries, and writes the last record again');
      await stage.write(last);
    }),

  redelivery(stage, partition, offset) {
    let state: 'armed' | 'handling' | 'committed' | 'refused' | 'over' = 'armed';
    const covers = (commit: { partition: string; offset: number }) => commit.partition === partition && commit.offset > offset;
    return {
      async deliver(delivery) {
        if (delivery.partition !== partition || delivery.until <= offset) return undefined;
        // Keep the record for the new instance. The old one may rejoin its group before it stops, and the result would depend on that race.
        if (state === 'refused' && delivery.from <= offset) return withholdRecords(stage);
        if (state !== 'armed') return undefined;
        state = 'handling';
        void stage.play(async () => {
          // Restart the service when it begins to commit, or when it is idle. Do not wait for an auto-commit, because a client with
          // auto-commit also commits when it stops.
          await stage.until(() => state !== 'handling' || isQuiet(stage, stage.quietMs), autoCommitMs);
          await restartAndEnd(stage, autoCommitMs, () => (state = 'over'));
        });
        return undefined;
      },
      commit(commits) {
        if (state === 'armed' || state === 'over' || !commits.some(covers)) return undefined;
        return stage.expireSessions(partition);
      },
      committed(commits, error) {
        if (state !== 'handling' || !commits.some(covers)) return;
        state = error === undefined ? 'committed' : 'refused';
        // Count the fault as injected only if the commit fails. The commit still succeeds for a consumer without a group, and for an old
        // transactional client.
        if (error !== undefined) stage.happen(', because its session has expired');
      },
    };
  },

  'session-expiry'(stage, partition, offset) {
    let isArmed = true;
    return {
      async deliver(delivery): Promise<undefined> {
        if (!isArmed || delivery.partition !== partition || delivery.until <= offset) return;
        isArmed = false;
        const expiring = stage.expireSessions(partition);
        void stage.play(async () => {
          if (!(await expiring)) return;
          stage.happen('the session of the consumer expires, as after a long pause');
          await stage.untilBack();
        });
        await expiring.catch(ignoreError);
      },
    };
  },

  'failed-write'(stage, topic, number) {
    let state: 'armed' | 'failing' | 'over' = 'armed';
    const failed = new Set<string>();
    // Let the writes of other records succeed, so that a later commit can skip the failed record. But fail writes to a dead-letter topic,
    // or the service would save the record there and the fault would test nothing.
    const isUsual = (write: Write, content: string) =>
      write.topic === topic || stage.baseline.trace.writes.some((usual) => usual.topic === write.topic && usual.contents.includes(content));
    const isAffected = (write: Write) => write.contents.some((each) => failed.has(each) || !isUsual(write, each));
    return {
      write(writes, received) {
        const hit = state === 'armed' ? findWrite(writes, topic, number) : state === 'failing' ? writes.find(isAffected) : undefined;
        if (hit === undefined) return undefined;
        for (const content of hit.contents) failed.add(content);
        if (state === 'armed') {
          state = 'failing';
          stage.happen(`the next write to ${topic} fails, and so do its retries`);
          void stage.play(async () => {
            // Wait for the periodic commit before restarting the service, because the service may not commit when it stops. Without a
            // commit, the record would be redelivered, and its loss would go unnoticed.
            if (stage.baseline.trace.committedAt === 0) await stage.until(() => stage.trace.committedAt > 0, autoCommitMs);
            const recoveryMs = (received.request as ProduceRequest).transactionalId ? abortMs : 0;
            await stage.until(() => isQuiet(stage, 2 * stage.quietMs + recoveryMs), retryMs + recoveryMs);
            await restartAndEnd(stage, outageAfterStopMs, () => (state = 'over'));
          });
        }
        return reject(stage, received, hit.topic, 'UNKNOWN_SERVER_ERROR');
      },
    };
  },

  'retriable-error': (stage, topic, number) =>
    onWrite(topic, number, (received) => {
      const error = (received.request as ProduceRequest).acks === -1 ? 'NOT_ENOUGH_REPLICAS' : 'NOT_LEADER_OR_FOLLOWER';
      stage.happen(`the next write to ${topic} fails once, as when a broker restarts`);
      void stage.play(() => untilRetried(stage));
      return reject(stage, received, topic, error);
    }),

  'lost-response': (stage, topic, number) =>
    onWrite(topic, number, async (received) => {
      stage.happen(`the next write to ${topic} succeeds, but its response is lost`);
      void stage.play(() => untilRetried(stage));
      await received.serve();
      // With acks=all, return a timeout error instead of closing the connection. If the cluster has only one broker, a closed connection
      // makes the client assume that all brokers are down. A transaction can then hang (librdkafka #5511).
      return (received.request as ProduceRequest).acks === -1 ? reject(stage, received, topic, 'REQUEST_TIMED_OUT') : 'close';
    }),

  crash(stage, topic, number) {
    let killed: Promise<'close'> | undefined;
    let isOver = false;
    return {
      write(writes) {
        if (isOver || (killed === undefined && findWrite(writes, topic, number) === undefined)) return undefined;
        if (killed !== undefined) return killed;
        const { promise, resolve } = Promise.withResolvers<'close'>();
        const heldAt = stage.trace.now;
        killed = promise;
        stage.trace.tell(`the service sends a write to ${topic}, which is slow`);
        void stage
          .play(async () => {
            await stage.until(() => stage.trace.committedAt > heldAt, stage.baseline.commitsPromptly ? 2 * stage.quietMs : autoCommitMs);
            stage.happen('the service is killed, and the write never arrives');
            await stage.restart('kill', () => {
              isOver = true;
              resolve('close');
            });
          })
          .then(() => resolve('close'));
        return killed;
      },
    };
  },

  'offset-gaps': (stage, topic) => ({
    async produce(input) {
      if (input.topic.name !== topic) return stage.write(input);
      stage.happen(`the producer of ${topic} uses transactions, whose markers take offsets`);
      const produced: ProducedRecord[] = [];
      for (const record of input.records) produced.push(await writeInTransaction(stage, input.topic, record));
      return produced;
    },
  }),

  tombstone(stage, topic) {
    let reactions = new Set<string>();
    return {
      async produce(input, before) {
        const [first] = input.records;
        if (input.topic.name === topic && before === 0 && first?.key != null)
          await stage.play(async () => {
            const known = stage.trace.writes.length;
            stage.happen(`a tombstone for the key of the first record arrives in ${topic}`);
            await stage.write({ ...input, records: [{ ...first, value: null }] });
            await stage.untilIdle();
            reactions = new Set(stage.trace.writes.slice(known).flatMap(({ contents }) => contents));
          });
        return stage.write(input);
      },
      // Hide the extra output records that the injected tombstone has caused. They are no bug, because a correct service may forward the
      // deletion.
      show: (records, expected) =>
        records.filter(
          (record) => expected.includes(contentOfRecord(record)) || !(record.value === null || reactions.has(contentOfRecord(record))),
        ),
    };
  },

  'late-partition'(stage, partition) {
    let state: 'armed' | 'withholding' | 'over' = 'armed';
    const overtaking = new Set<string>();
    const hasBeenOvertaken = (since: number) => stage.trace.deliveries.slice(since).some((each) => overtaking.has(each.partition));
    const withhold = async () => {
      const known = stage.trace.deliveries.length;
      state = 'withholding';
      await stage.until(
        () => (overtaking.size === 0 ? stage.isTestWaiting : hasBeenOvertaken(known)) && isQuiet(stage, stage.quietMs),
        maxLateMs,
      );
      if (hasBeenOvertaken(known)) stage.happen(`the records of ${partition} arrive only now, although they were written first`);
      state = 'over';
    };
    return {
      produce(input) {
        for (const record of input.records) {
          const name = nameOf({ topic: input.topic.name, partition: record.partition });
          if (state === 'armed' && name === partition) void stage.play(withhold);
          else if (state === 'withholding' && name !== partition) overtaking.add(name);
        }
        return stage.write(input);
      },
      async deliver(delivery) {
        return state === 'withholding' && delivery.partition === partition ? withholdRecords(stage) : undefined;
      },
      show: restoreOrderAcrossKeys,
    };
  },
};

/** Leaves the records out of a fetch response. Delays the response, because the client fetches again at once. */
async function withholdRecords(stage: Stage): Promise<'withhold'> {
  await sleep(stage.cluster.clock, refetchMs);
  return 'withhold';
}

function isQuiet({ trace }: Stage, ms: number): boolean {
  return trace.now - trace.activeAt >= ms;
}

/**
 * Restarts the services. Calls `end` to end the fault as soon as the services have stopped, or after `maxMs` at the latest. The limit is
 * needed, because a service may try to finish its work before it stops.
 */
async function restartAndEnd(stage: Stage, maxMs: number, end: () => void): Promise<void> {
  const timer = stage.cluster.clock.after(maxMs, end);
  await stage.restart('stop', end).finally(() => timer.cancel());
}

/** Runs the fault's `script` between two records that the test produces to `topic`: after record `number`, and before the next record. */
function afterInput(stage: Stage, topic: string, number: number, script: (last: PlacedRecords) => Promise<void>): FaultHooks {
  return {
    async produce(input, before) {
      const count = number - before;
      if (input.topic.name !== topic || count < 1 || count > input.records.length) return stage.write(input);
      const first = await stage.write({ ...input, records: input.records.slice(0, count) });
      await stage.play(() => script({ ...input, records: input.records.slice(count - 1, count) }));
      return [...first, ...(await stage.write({ ...input, records: input.records.slice(count) }))];
    },
  };
}

function findWrite(writes: readonly Write[], topic: string, number: number): Write | undefined {
  return writes.find((write) => write.topic === topic && write.before + write.contents.length >= number);
}

/** Intercepts the Produce request in which the services write record number `number` of the topic. */
function onWrite(topic: string, number: number, handle: (received: InterceptedRequest) => Outcome): FaultHooks {
  let isArmed = true;
  return {
    write(writes, received) {
      if (!isArmed || findWrite(writes, topic, number) === undefined) return undefined;
      isArmed = false;
      return handle(received);
    },
  };
}

/** With acks=0, a broker can report an error only by closing the connection. */
function reject({ cluster }: Stage, received: InterceptedRequest, topic: string, error: ErrorName): Outcome {
  if ((received.request as ProduceRequest).acks === 0) return 'close';
  return createErrorResponse(received, new KafkaError(error), topic, (topicId) => cluster.image.topics.byId(topicId)?.name);
}

/**
 * Waits until the service retries its last write. If no retry comes, restarts the service, because the failed write may have stopped it.
 */
async function untilRetried(stage: Stage): Promise<void> {
  const { writes } = stage.trace;
  const [known, [content]] = [writes.length, writes.at(-1)!.contents];
  const hasRetried = await stage.until(() => writes.slice(known).some(({ contents }) => contents.includes(content!)), retryMs);
  if (!hasRetried) await stage.restart();
}

async function writeInTransaction(
  stage: Stage,
  topic: PlacedRecords['topic'],
  record: PlacedRecords['records'][number],
): Promise<ProducedRecord> {
  const { cluster } = stage;
  const { partition } = record;
  const transactionalId = 'kafka-lite-cluster-explore';
  const request = { transactionalId, transactionTimeoutMs: 60_000 };
  const { producerId, producerEpoch } = await sendToTransactionCoordinator(
    cluster,
    transactionalId,
    initProducerId,
    request,
    ({ errorCode }) => errorCode,
  );
  const identity = { producerId, producerEpoch };
  // No AddPartitionsToTxn is needed. In-process requests use the latest API versions, so the Produce request adds its partition to the
  // transaction (KIP-890).
  const producer = new Producer({ cluster, topic, identity, transactionalId });
  const offset = leaderOf(cluster, topic.name, partition).log.logEndOffset;
  producer.add(partition, record);
  await producer.flush();
  await sendToTransactionCoordinator(
    cluster,
    transactionalId,
    endTxn,
    { transactionalId, ...identity, committed: true },
    ({ errorCode }) => errorCode,
  );
  await untilAllMarkersWritten(cluster);
  return { partition, offset };
}
