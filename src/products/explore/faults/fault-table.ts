/**
 * The faults that `explore` injects, in the order in which it tries them. Each has only effects that Apache Kafka, a real restart or
 * a real database can have.
 */
import { addPartitions, lookUpTopic, nameOf } from '#client';
import type { ProducedRecord } from '#embed/explorer-interface.ts';
import { untilSameMetadata } from '#embed/explorer-interface.ts';
import { ignoreError } from '#platform';
import type { ProduceRequest } from '#protocol/apis/produce.ts';
import type { FaultKind } from '../api.ts';
import { findHistory } from '../observe/history.ts';
import type { Input, Observation, RunResult } from '../observe/observation.ts';
import { restoreOrderAcrossKeys } from '../observe/repeats.ts';
import type { Step, Write } from '../observe/trace.ts';
import { roleOfTopic } from '../patterns.ts';
import { clientPauseMs, clientTimerMs, retryMs, settleMs } from '../times.ts';
import { advice } from './advice.ts';
import { killAt, pauseAt, Takeover } from './instances.ts';
import {
  atInput,
  beforeInput,
  damage,
  findWrite,
  onWrite,
  playOutage,
  recreateTopic,
  reject,
  restartAndEnd,
  untilRetried,
  withholdRecords,
  writeInTransaction,
} from './scripts.ts';
import type { FaultDefinition, Phase, PlanContext } from './stage.ts';
import * as targets from './targets.ts';

/** Consent to a second instance. */
const sideBySide = () => 'two instances of the service can run side by side';

export const faults: Readonly<Record<FaultKind, FaultDefinition>> = {
  restart: {
    condition: 'the service is restarted between two records',
    target: targets.inputs,
    // A restart after the last record shows nothing that an earlier one does not.
    plan(test) {
      const last = lastInputs(test).find(({ place }) => place === test.baseline.inputs.at(-1)?.topic);
      const earlier = test.places.filter(({ place, at }) => place !== last?.place || at !== last.at);
      return restarting(earlier.length > 0 ? { ...test, places: earlier } : test);
    },
    inject: (stage, topic, number) =>
      atInput(stage, topic, number, async ({ partition, write }) => {
        await write();
        await stage.progress.untilReadyFor(partition);
        if (!stage.progress.hasDeliveredAll) throw new Error('the service had not fetched the record');
        stage.story.happen('the service is restarted');
        await stage.supervisor.restart();
      }),
    advice: {
      repeated: advice.repeat,
      once: 'A service loses what it keeps in memory. If it has such state, store it before the commit, or rebuild it at the start.',
    },
  },

  redelivery: {
    condition: 'a commit fails, and another instance gets the records again',
    target: targets.offsets,
    plan: restarting,
    inject(stage, partition, offset) {
      const { progress, story } = stage;
      stage.trace.noteHit(partition, offset);
      let phase: Phase<'handling' | 'committed' | 'refused'> = 'armed';
      const covers = (commit: { partition: string; offset: number }) => commit.partition === partition && commit.offset > offset;
      return {
        async deliver(delivery) {
          if (delivery.partition !== partition || delivery.until <= offset) return undefined;
          // Keep the record for the new instance. The old one may rejoin its group before it stops, and the result would depend on that race.
          if (phase === 'refused' && delivery.from <= offset) return withholdRecords(stage);
          if (phase === 'over' && delivery.from <= offset) story.happen('the service has stopped without a commit');
          if (phase !== 'armed') return undefined;
          phase = 'handling';
          void progress.play(async () => {
            // Restart the service when it begins to commit, or when it is idle. Do not wait for an auto-commit, because a client with
            // auto-commit also commits when it stops.
            await progress.until(() => phase !== 'handling' || progress.isIdle(), clientTimerMs);
            await restartAndEnd(stage, clientTimerMs, () => (phase = 'over'));
          });
          return undefined;
        },
        commit(commits) {
          if (phase === 'armed' || phase === 'over' || !commits.some(covers)) return undefined;
          return stage.supervisor.expireSessions([partition]);
        },
        committed(commits, error) {
          if (phase !== 'handling' || !commits.some(covers)) return;
          phase = error === undefined ? 'committed' : 'refused';
          // Count the fault as injected only if the commit fails. The commit still succeeds for a consumer without a group, and for an old
          // transactional client.
          if (error !== undefined) story.happen(', because its session has expired');
        },
      };
    },
    advice: { repeated: advice.repeat },
  },

  duplicate: {
    condition: 'an input record was written twice',
    target: targets.inputs,
    // Transactions do not remove duplicates that another producer has written, so exactly once assumes that there are none.
    plan: ({ places, isExactlyOnce }) => (isExactlyOnce ? [] : places),
    inject: (stage, topic, number) =>
      atInput(stage, topic, number, async ({ input, partition, write }) => {
        await write();
        stage.trace.noteHit(partition);
        stage.story.happen('the producer retries, and writes the last record again');
        await stage.write(input, 'explore');
      }),
    advice:
      "A producer that retries can write a record twice, at two offsets. Recognize a repeat by an id in the record, or correct that check. If your producers never retry, skip the fault 'duplicate'.",
  },

  'session-expiry': {
    condition: 'the session of its consumer expires',
    target: targets.offsets,
    plan: ({ baseline }) =>
      targets.some(targets.someOfEach(targets.deliveriesToServices(baseline).map(({ partition: place, from: at }) => ({ place, at })))),
    inject({ baseline, progress, story, supervisor, trace }, partition, offset) {
      trace.noteHit(partition, offset);
      let isArmed = true;
      return {
        async deliver(delivery): Promise<undefined> {
          if (!isArmed || delivery.partition !== partition || delivery.until <= offset) return;
          isArmed = false;
          const expiring = supervisor.expireSessions([partition]);
          void progress.play(async () => {
            const groups = await expiring;
            if (groups === 0) return;
            story.happen('the session of the consumer expires, as after a long pause');
            await progress.untilBack(supervisor.expiredAt, Math.min((await progress.countReaders()) + groups, baseline.readers));
          });
          await expiring.catch(ignoreError);
        },
      };
    },
    advice: { repeated: advice.repeat },
  },

  downtime: {
    condition: 'a record arrives while the service is down',
    target: targets.inputs,
    plan: (test) => restarting({ ...test, places: lastInputs(test) }),
    inject: (stage, topic, number) =>
      atInput(stage, topic, number, async ({ partition, write }) => {
        await stage.progress.untilReadyFor(partition);
        await stage.supervisor.restart('stop', () => {
          stage.story.happen('input arrives while the service is down');
          return write();
        });
      }),
    advice: {
      repeated: advice.repeat,
      missed:
        "Commit offsets in a group with a fixed id, and continue from them. If the service needs only live records, skip the fault 'downtime'.",
    },
  },

  'database-outage': {
    condition: `the database is unavailable for up to ${retryMs / 1000} s`,
    target: targets.work,
    plan: (test) =>
      targets.explainNoDatabase(test.wording, test.baseline) ?? restarting({ ...test, places: targets.someOfEach(test.places, 2) }),
    inject(stage, topic, number) {
      const { baseline, progress } = stage;
      if (targets.consumedInputs(baseline).length > 0)
        return atInput(stage, topic, number, async ({ partition, write }) => {
          await progress.untilReadyFor(partition);
          await playOutage(stage, write);
        });
      return onWrite(stage, topic, number, async (received) => {
        const { promise: begun, resolve } = Promise.withResolvers<void>();
        // Hold the write until the test only waits. Otherwise the outage could fail a call of the test to the service.
        const playing = progress.play(
          async () => (await progress.until(() => progress.isTestWaiting, retryMs)) && playOutage(stage, resolve),
        );
        await Promise.race([begun, playing]);
        return received.serve();
      });
    },
    excuse: excuseDeadLetter,
    advice: { abandoned: advice.outage },
  },

  'failed-write': {
    condition: 'a write fails, and the service is restarted',
    target: targets.writes,
    plan: restarting,
    inject(stage, topic, number) {
      const { baseline, progress, trace } = stage;
      let phase: Phase<'failing'> = 'armed';
      const failed = new Set<string>();
      // Let the writes of other records succeed, so that a later commit can skip the failed record. But fail writes to a dead-letter topic,
      // or the service would save the record there and the fault would test nothing.
      const isUsual = (write: Write, content: string) =>
        write.topic === topic || baseline.trace.writes.some((usual) => usual.topic === write.topic && usual.contents.includes(content));
      const isAffected = (write: Write) => write.contents.some((each) => failed.has(each) || !isUsual(write, each));
      return {
        write(writes, received) {
          const hit = phase === 'armed' ? findWrite(writes, topic, number) : phase === 'failing' ? writes.find(isAffected) : undefined;
          if (hit === undefined) return undefined;
          for (const content of hit.contents) failed.add(content);
          if (phase === 'armed') {
            phase = 'failing';
            trace.events.push({ type: 'hit', write: hit });
            stage.story.happen(`the next write to ${topic} fails, and so do retries with the same content`);
            void progress.play(async () => {
              // Wait for the periodic commit before restarting the service, because the service may not commit when it stops. Without a
              // commit, the record would be redelivered, and its loss would go unnoticed.
              if (baseline.readers > 0 && baseline.trace.committedAt === 0)
                await progress.until(() => trace.committedAt > 0, clientTimerMs);
              // After an aborted transaction, a producer may need a new epoch.
              const recoveryMs = (received.request as ProduceRequest).transactionalId ? clientPauseMs : 0;
              await progress.until(
                () => progress.isTestWaiting && progress.isQuiet(2 * progress.quietMs + recoveryMs),
                retryMs + recoveryMs,
              );
              stage.story.remarks.add('explore restarted the service');
              // Let writes succeed soon after the service is told to stop, so that a handler that retries forever can finish.
              await restartAndEnd(stage, clientPauseMs, () => (phase = 'over'));
            });
          }
          return reject(stage, received, hit.topic, 'UNKNOWN_SERVER_ERROR');
        },
      };
    },
    excuse: excuseDeadLetter,
    advice: { lost: advice.loss, repeated: advice.repeat },
  },

  'retriable-error': {
    condition: 'a write fails once with a retriable error',
    target: targets.writes,
    plan: restarting,
    inject: (stage, topic, number) =>
      onWrite(stage, topic, number, (received) => {
        stage.story.happen(`the next write to ${topic} fails once, as when a broker restarts`);
        void stage.progress.play(() => untilRetried(stage));
        return reject(stage, received, topic, 'NOT_ENOUGH_REPLICAS');
      }),
    excuse: excuseDeadLetter,
    advice: { lost: advice.loss, once: advice.order },
  },

  'lost-response': {
    condition: 'the response to a write is lost',
    target: targets.writes,
    plan: (test) => (test.isExactlyOnce ? restarting(test) : []),
    inject: (stage, topic, number) =>
      onWrite(stage, topic, number, async (received) => {
        stage.story.happen(`the next write to ${topic} succeeds, but its response is lost`);
        void stage.progress.play(() => untilRetried(stage));
        await received.serve();
        // Return a timeout error instead of closing the connection. If the cluster has only one broker, a closed connection makes the
        // client assume that all brokers are down. A transaction can then hang (librdkafka #5511).
        return reject(stage, received, topic, 'REQUEST_TIMED_OUT');
      }),
    advice: { lost: advice.loss, once: advice.order },
  },

  crash: {
    condition: 'the service is killed during a write',
    target: targets.writes,
    plan: ({ baseline, places }) =>
      baseline.services === 'killable' ? places.filter(({ place }, index) => place !== places[index - 1]?.place) : [],
    inject: (stage, topic, number) => killAt(stage, ({ writes }) => findWrite(writes, topic, number) !== undefined),
    advice: { lost: advice.loss, repeated: advice.repeat },
  },

  'offset-gaps': {
    condition: 'the offsets of its input have gaps',
    target: targets.inputTopics,
    plan: ({ places }) => places,
    inject: (stage, topic) => ({
      async produce(input) {
        if (input.topic.name !== topic) return stage.write(input);
        stage.story.happen(`the producer of ${topic} uses transactions, whose markers take offsets`);
        const produced: ProducedRecord[] = [];
        for (const record of input.records) produced.push(await writeInTransaction(stage, input.topic, record));
        return produced;
      },
    }),
    advice: 'Transactions and compaction leave gaps between offsets. Use the offsets that you have received, and never count them.',
  },

  tombstone: {
    condition: 'a compacted topic has a tombstone',
    target: targets.inputTopics,
    plan: ({ baseline: { compactedTopics }, places }) => places.filter(({ place }) => compactedTopics.includes(place)),
    inject: (stage, topic) =>
      beforeInput(stage, topic, 1, { text: `a tombstone for the key of the first record arrives in ${topic}`, createValue: () => null }),
    advice: 'In a compacted topic, a record without a value deletes its key. Handle a null value.',
  },

  'unparsable-record': {
    condition: 'a record cannot be parsed',
    target: targets.inputTopics,
    plan({ baseline, places }) {
      const damageable = places.filter(({ place }) => damage(baseline.inputs.find(({ topic }) => topic === place)!.record));
      return damageable.length > 0 ? damageable : { reason: 'the input is plain text, which has no format to violate' };
    },
    // A dead-letter topic shows that the service is meant to go on.
    consent: ({ contents }) =>
      contents.keys().some((topic) => roleOfTopic(topic) === 'dead-letter')
        ? undefined
        : 'the service must go on after a record that it cannot parse',
    inject: (stage, topic) =>
      beforeInput(stage, topic, 1, {
        text: `a damaged copy of the first record arrives in ${topic}`,
        createValue: (record) => damage(record)!,
      }),
    excuse: (result, baseline) =>
      result.failure!.type === 'test' && findHistory(result, baseline).fate === 'once'
        ? 'the service has gone on, but its reaction to the record changes the result'
        : undefined,
    advice:
      "One bad record can stop its partition. Catch the error, write the record to a dead-letter topic, and go on. If stopping is intended, skip the fault 'unparsable-record'.",
  },

  'late-partition': {
    condition: 'one partition is read later than the others',
    target: targets.inputPartitions,
    plan: ({ places }) => targets.some(places.slice(0, -1)),
    inject(stage, partition) {
      const { progress, trace } = stage;
      let phase: Phase<'withholding'> = 'armed';
      const overtaking = new Set<string>();
      const hasBeenOvertaken = (since: number) => trace.deliveries.slice(since).some((each) => overtaking.has(each.partition));
      const withhold = async () => {
        const known = trace.deliveries.length;
        phase = 'withholding';
        await progress.until(
          () => (overtaking.size === 0 ? progress.isTestWaiting : hasBeenOvertaken(known)) && progress.isQuiet(),
          settleMs,
        );
        if (hasBeenOvertaken(known)) stage.story.happen(`the records of ${partition} arrive only now, although they were written first`);
        phase = 'over';
      };
      return {
        produce(input) {
          for (const record of input.records) {
            const name = nameOf({ topic: input.topic.name, partition: record.partition });
            if (phase === 'armed' && name === partition) void progress.play(withhold);
            else if (phase === 'withholding' && name !== partition) overtaking.add(name);
          }
          return stage.write(input);
        },
        async deliver(delivery) {
          return phase === 'withholding' && delivery.partition === partition ? withholdRecords(stage) : undefined;
        },
        show: restoreOrderAcrossKeys,
      };
    },
    advice:
      'Kafka keeps an order only within one partition. Keep a record until the one that it depends on has arrived, or write both with the same key to the same topic.',
  },

  'added-partition': {
    condition: 'a partition is added to its input',
    target: targets.inputs,
    plan(test) {
      // Kafka Streams refuses a topic whose partitions no longer match its internal topics.
      if (test.baseline.contents.keys().some((topic) => roleOfTopic(topic) === 'streams')) return [];
      // Move only a record whose key occurs once. No service can keep the order or the state of a key that changes its partition.
      const keyOf = ({ record }: Input) => (record.key == null ? undefined : Buffer.from(record.key).toString('hex'));
      const isAlone = (input: Input) =>
        keyOf(input) === undefined || test.baseline.inputs.every((other) => other === input || keyOf(other) !== keyOf(input));
      const places = lastInputs(test, (input, index) => index > 0 && isAlone(input));
      return places.length > 0 ? restarting({ ...test, places }) : { reason: 'it needs a later input record with a key of its own' };
    },
    inject(stage, topic, number) {
      const { cluster, progress, trace } = stage;
      let added = 0;
      return {
        ...atInput(stage, topic, number, async ({ input, record, partition, write }) => {
          added = input.topic.partitions.length;
          const name = nameOf({ topic, partition: added });
          await progress.untilReadyFor(partition);
          trace.noteHit(name);
          stage.story.remarks.add('explore restarted the service');
          // Restart the service, because a client takes minutes to notice a new partition.
          await stage.supervisor.restart('stop', async () => {
            await addPartitions(cluster, topic, added + 1);
            await untilSameMetadata(cluster);
            stage.story.happen(`${topic} gets another partition`);
          });
          if (!(await progress.until(() => trace.fetched.has(name), progress.returnMs)))
            throw new Error(`the service does not read ${name}`);
          await write({ topic: (await lookUpTopic(cluster, topic))!, records: [{ ...record, partition: added }] });
          await progress.until(() => trace.positions.has(name), progress.patienceMs);
          await progress.untilReadyFor(name);
        }),
        show: restoreOrderAcrossKeys,
        undo: async () => void (added > 0 && (await recreateTopic(stage, topic, added))),
      };
    },
    advice: {
      repeated: advice.repeat,
      once: 'Each partition has its own offsets, from 0. If the service stores an offset, it must store the partition too.',
    },
  },

  'second-instance': {
    condition: 'a second instance takes a partition, and gives it back',
    target: targets.inputs,
    plan(test) {
      // Prefer a record between two others. The first instance then works before and after the second one.
      const middle = test.places.filter(({ at }) => at === 2);
      return besideFirst({ ...test, places: middle.length > 0 ? middle : test.places });
    },
    consent: sideBySide,
    inject(stage, topic, number) {
      const takeover = new Takeover(stage);
      const atRecord = atInput(stage, topic, number, async ({ partition, write }) => {
        await stage.progress.untilReadyFor(partition);
        await takeover.during([partition], () => write().then(() => stage.progress.untilReadyFor(partition)));
      });
      return { ...takeover.hooks, ...atRecord };
    },
    advice: {
      repeated: advice.repeat,
      once: 'State in memory is stale after a partition has been elsewhere. If the service has such state, drop it when partitions are assigned.',
    },
  },

  'handler-outage': {
    condition: 'the database fails between two steps of a handler',
    target: targets.calls,
    // The first call is left to 'database-outage'.
    plan: (test) => restarting({ ...test, places: test.places.filter(({ at }) => at! > 1) }),
    consent: ({ trace }) =>
      trace.steps.some(isOnObject)
        ? 'your real database keeps the earlier calls of a handler that fails, as the wrapped object does'
        : undefined,
    inject: (stage, place, number) => ({
      step(step) {
        if (!isStep(place, number)(step)) return undefined;
        stage.trace.events.push({ type: 'hit' });
        void stage.progress.play(() => playOutage(stage, () => {}, `, just before call ${number}`));
        return undefined;
      },
    }),
    excuse: excuseDeadLetter,
    advice: { abandoned: advice.outage, repeated: advice.halfDone },
  },

  'handler-crash': {
    condition: 'the service is killed between two steps of a handler',
    target: targets.calls,
    plan: (test) => (test.baseline.services === 'killable' ? holdable(test) : []),
    inject: (stage, place, number) => killAt(stage, isStep(place, number)),
    advice: {
      repeated: advice.halfDone,
      abandoned:
        'A record is lost if it was committed before its handler had finished. Commit only after the work. Many clients commit automatically before that.',
    },
  },

  'handler-pause': {
    condition: 'a handler pauses while a second instance handles the same record',
    target: targets.lastSteps,
    plan: (test) => besideFirst({ ...test, places: holdable(test) }),
    consent: sideBySide,
    consentOf: 'second-instance',
    inject: (stage, place, number) => pauseAt(stage, isStep(place, number)),
    advice: {
      repeated:
        'An instance that has lost its session goes on with its record, so two instances can pass the same check. Check and change in one atomic step, such as an insert with a unique id.',
    },
  },
};

export const faultKinds = Object.keys(faults) as FaultKind[];

/** Plans a fault that restarts the services. */
function restarting({ baseline, places, wording }: PlanContext): ReturnType<FaultDefinition['plan']> {
  return baseline.services === 'none' ? { reason: 'the explorer cannot restart the service', remedy: `use ${wording.start}` } : places;
}

/** Plans a fault with a second instance. */
function besideFirst(test: PlanContext): ReturnType<FaultDefinition['plan']> {
  if (test.baseline.services === 'listeners') return { reason: 'a Spring context runs its listeners only once' };
  return test.baseline.readers === 0 ? { reason: 'no consumer group of the service was running when the test ended' } : restarting(test);
}

/** A record in a dead-letter or retry topic is not lost, although its usual result is missing or late. */
function excuseDeadLetter({ failure, seen }: RunResult, baseline: Observation): string | undefined {
  const isSetAside = (topic: string, usual = baseline.trace.stored.get(topic)?.length ?? 0) =>
    seen.trace.stored.get(topic)!.length > usual && (usual === 0 || roleOfTopic(topic) === 'dead-letter' || roleOfTopic(topic) === 'retry');
  const topics = [...seen.trace.stored.keys()].filter((topic) => isSetAside(topic));
  if (topics.length === 0 || failure!.type === 'crash') return undefined;
  return `the result differs, but the service has written to ${topics.join(' and ')}, perhaps to keep the record for later`;
}

/** Returns the last suitable record of each input topic. */
function lastInputs({ baseline }: PlanContext, isSuitable = (_input: Input, _index: number) => true): targets.Place[] {
  return [...Map.groupBy(targets.consumedInputs(baseline), ({ topic }) => topic)]
    .map(([place, inputs]) => ({ place, at: inputs.findLastIndex(isSuitable) + 1 }))
    .filter(({ at }) => at > 0);
}

function isStep(place: string, number: number): (step: Step) => boolean {
  return (step) => step.place === place && step.at === number;
}

function isOnObject({ access }: Step): boolean {
  return access === 'object' || access === 'synchronous-object';
}

/** Returns the steps that can be held. A wrapped object may lack the transactions and locks of the real database, so it needs consent. */
function holdable({ baseline, places, includes }: PlanContext): targets.Place[] {
  return places.filter(({ place, at }) => {
    const step = baseline.trace.steps.find(isStep(place, at!))!;
    return !isOnObject(step) || (step.access === 'object' && includes('handler-outage'));
  });
}
