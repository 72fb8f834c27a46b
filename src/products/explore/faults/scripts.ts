/** The steps from which fault-table.ts builds its faults. */
import type { InterceptedRequest, Outcome } from '#broker';
import { nameOf, Producer, sendToTransactionCoordinator } from '#client';
import type { PlacedRecords, ProducedRecord } from '#embed/explorer-interface.ts';
import { createErrorResponse, leaderOf, replaceTopics, untilAllMarkersWritten } from '#embed/explorer-interface.ts';
import { sleep } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';
import { endTxn } from '#protocol/apis/end-txn.ts';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import type { ProduceRequest } from '#protocol/apis/produce.ts';
import { contentOfRecord } from '../observe/repeats.ts';
import type { Write } from '../observe/trace.ts';
import { clientTimerMs, graceMs, requestMs, retryMs } from '../times.ts';
import type { FaultHooks, Stage } from './stage.ts';

type PlacedRecord = PlacedRecords['records'][number];

/** The input record at which a script acts. */
interface Cue {
  readonly input: PlacedRecords;
  readonly record: PlacedRecord;
  /** As `topic-partition`. */
  readonly partition: string;
  /** Writes the record, as the test has asked. @param changed replaces it */
  write(changed?: PlacedRecords): Promise<void>;
}

/** Runs a script when the test produces record `number` of a topic. Earlier records are written before the script, and later ones after it. */
export function atInput(stage: Stage, topic: string, number: number, script: (cue: Cue) => Promise<unknown>): FaultHooks {
  return {
    async produce(all, before) {
      const index = number - before - 1;
      const record = all.topic.name === topic ? all.records[index] : undefined;
      if (record === undefined) return stage.write(all);
      const produced = await stage.write({ ...all, records: all.records.slice(0, index) });
      const input = { ...all, records: [record] };
      const write = async (changed: PlacedRecords = input) => void produced.push(...(await stage.write(changed)));
      const partition = nameOf({ topic, partition: record.partition });
      stage.trace.noteHit(partition);
      await stage.progress.play(() => script({ input, record, partition, write }));
      return [...produced, ...(await stage.write({ ...all, records: all.records.slice(produced.length) }))];
    },
  };
}

/**
 * Writes an extra record before an input record, with the same key and headers. Hides the output that the extra record causes, because a
 * correct service may forward it.
 */
export function beforeInput(
  stage: Stage,
  topic: string,
  number: number,
  { text, createValue }: { text: string; createValue(record: PlacedRecord): Buffer | null },
): FaultHooks {
  const reactions = new Set<string>();
  let value: Buffer | null = null;
  const isEcho = (bytes: Buffer | null) => (value === null ? bytes === null : bytes?.includes(value));
  return {
    ...atInput(stage, topic, number, async ({ input, record, partition }) => {
      await stage.progress.untilReadyFor(partition);
      const known = stage.trace.writes.length;
      value = createValue(record);
      stage.story.happen(text);
      await stage.write({ ...input, records: [{ ...record, value }] }, 'explore');
      await stage.progress.untilIdle();
      await untilBackoffsEnd(stage);
      for (const content of stage.trace.writes.slice(known).flatMap(({ contents }) => contents)) reactions.add(content);
    }),
    show: (records, expected, identify) =>
      records.filter(
        (record) => expected.includes(identify(record)) || !(isEcho(record.valueBytes) || reactions.has(contentOfRecord(record))),
      ),
  };
}

/**
 * Returns a copy of a value that no parser of its format accepts. Undefined for plain text, which has no format to violate.
 * JSON is cut off. Binary data becomes a number that never ends, after the prefix with the id of its schema.
 */
export function damage({ value }: PlacedRecord): Buffer | undefined {
  const bytes = Buffer.from(value ?? '');
  if (/^\s*[{[]/.test(bytes.toString())) return bytes.subarray(0, Math.ceil(bytes.toString().trimEnd().length / 2));
  if (!/[^\P{Cc}\s]|\uFFFD/u.test(bytes.toString())) return undefined;
  return Buffer.concat([bytes.subarray(0, bytes[0] === 0 ? 5 : 0), Buffer.alloc(11, 0xff)]);
}

/** Leaves the records out of a fetch response. Delays the response, because the client fetches again at once. */
export async function withholdRecords(stage: Stage): Promise<'withhold'> {
  await sleep(stage.cluster.clock, requestMs);
  return 'withhold';
}

/**
 * Restarts the services. Calls `end` to end the fault as soon as the services have stopped, or after `maxMs` at the latest. The limit is
 * needed, because a service may try to finish its work before it stops.
 */
export async function restartAndEnd(stage: Stage, maxMs: number, end: () => void): Promise<void> {
  const timer = stage.cluster.clock.after(maxMs, end);
  await stage.supervisor.restart('stop', end).finally(() => timer.cancel());
}

export function findWrite(writes: readonly Write[], topic: string, number: number): Write | undefined {
  return writes.find((write) => write.topic === topic && write.before + write.contents.length >= number);
}

/** Intercepts the Produce request in which the services write record number `number` of the topic. */
export function onWrite({ trace }: Stage, topic: string, number: number, handle: (received: InterceptedRequest) => Outcome): FaultHooks {
  let isArmed = true;
  return {
    write(writes, received) {
      const hit = isArmed ? findWrite(writes, topic, number) : undefined;
      if (hit === undefined) return undefined;
      isArmed = false;
      trace.events.push({ type: 'hit', write: hit });
      return handle(received);
    },
  };
}

/** With acks=0, a broker can report an error only by closing the connection. */
export function reject({ cluster }: Stage, received: InterceptedRequest, topic: string | undefined, error: ErrorName): Outcome {
  if ((received.request as ProduceRequest).acks === 0) return 'close';
  return createErrorResponse(received, new KafkaError(error), { topic }, (topicId) => cluster.image.topics.byId(topicId)?.name);
}

/** Waits until the service retries its last write. */
export async function untilRetried(stage: Stage): Promise<void> {
  const { writes } = stage.trace;
  const [known, [content]] = [writes.length, writes.at(-1)!.contents];
  const hasRetried = () => writes.slice(known).some(({ contents }) => contents.includes(content!));
  await untilRecovered(stage, hasRetried, retryMs);
}

/**
 * Waits until the services show that they have recovered. Otherwise, restarts them and says so. But a consumer that is behind in a living
 * process gets no help, as in production. The test then decides.
 */
async function untilRecovered(stage: Stage, hasRecovered: () => boolean | Promise<boolean>, maxMs: number): Promise<void> {
  const { baseline, progress, story, supervisor } = stage;
  const { restarts } = supervisor;
  if (await progress.until(hasRecovered, maxMs)) return;
  await untilBackoffsEnd(stage);
  if (supervisor.restarts > restarts || supervisor.isRestarting || story.failure !== undefined || (await hasRecovered())) return;
  if (supervisor.services.hosts.has('thread') || !(await progress.hasLag(baseline.committing))) await supervisor.help('stop');
}

/**
 * Makes the database unavailable while the services handle a record, and then gives them time to recover.
 * @param beginWork hands the record to the services
 * @param when ends the line of the story
 * @throws if they do not use the database for this record
 */
export async function playOutage(stage: Stage, beginWork: () => unknown, when = ''): Promise<void> {
  const { database, trace, story, progress, supervisor, baseline } = stage;
  const [downAt, restarts] = [trace.now, supervisor.restarts];
  // End the outage when a crashed service is restarted. Few services can start without their database.
  database.isDown = () => supervisor.restarts === restarts;
  story.happen(`the database becomes unavailable${when}`);
  story.remarks.add(`the database failed for at most ${retryMs / 1000} s`);
  try {
    await beginWork();
    if (!(await progress.until(() => progress.hasDeliveredAll && database.failedAt >= downAt, progress.patienceMs)))
      throw new Error('the explorer has seen no call to the database for this record');
    await progress.until(async () => !database.isDown() || (await progress.hasCommittedAll()), retryMs);
    if (!database.isDown()) story.remarks.add('the outage ended at the restart');
  } finally {
    database.isDown = () => false;
  }
  story.tell('the database is back');
  trace.events.push({ type: 'interruption' });
  const upAt = trace.now;
  // A service may commit first, and retry later. So the run that confirms a bug needs both signs of recovery.
  const hasRecovered = async () => {
    const signs = [database.usedAt > upAt, await progress.hasCommittedAll()];
    return progress.isQuick ? signs.includes(true) : !signs.includes(false);
  };
  await untilRecovered(stage, hasRecovered, Math.max(progress.patienceMs, baseline.commitsPromptly ? 0 : clientTimerMs));
}

/** Gives a service the time for slow retries. A quick run does not wait. */
async function untilBackoffsEnd({ baseline, progress }: Stage): Promise<void> {
  if (!progress.isQuick) await progress.until(async () => !(await progress.hasLag(baseline.committing)), graceMs);
}

/** Replaces a topic with an empty one. A reset would keep added partitions, if a client still uses the topic. */
export async function recreateTopic({ cluster }: Stage, name: string, partitions: number): Promise<void> {
  const configs = cluster.image.configs.of('topic', name);
  await replaceTopics(cluster, [name], [{ name, partitions, configs, replicationFactor: undefined }]);
}

export async function writeInTransaction(stage: Stage, topic: PlacedRecords['topic'], record: PlacedRecord): Promise<ProducedRecord> {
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
