/** What has happened to the record that a fault hit. A report says nothing else about the cause of a failure. */
import { pluralize } from '#text';
import type { Observation, RunResult } from './observation.ts';
import { isTimeout } from './story.ts';
import type { Delivery, Event, Write } from './trace.ts';

/**
 * The known histories of a record. `missed`: it was never delivered. `once` and `repeated` compare with the run without faults.
 * `abandoned`: it was committed before the end of an interruption, or without another attempt. `stalled`: it stayed uncommitted,
 * and with `looping` it came again and again. `lost`: it was committed, but the write that the fault hit was never stored.
 */
export type Fate = 'missed' | 'once' | 'repeated' | 'abandoned' | 'stalled' | 'looping' | 'lost';

export interface History {
  /** Empty if the fault hit no single record. */
  readonly text: string;
  /** Requests do not show for which record of a batch a handler works. So this is undefined unless it holds for all that it may be. */
  readonly fate: Fate | undefined;
}

/** This many further deliveries mean that the service keeps failing on a record. */
const manyRepeats = 3;
/** Of a larger batch, only the first and the last record are followed. */
const maxRecords = 100;

export function findHistory(result: RunResult, baseline: Observation): History {
  const { events } = result.seen.trace;
  const hit = events.findLast((event) => event.type === 'hit');
  const candidates = hit === undefined ? [] : (hit.records ?? findInWork(events, events.indexOf(hit), baseline));
  const records = candidates.flatMap(({ partition, from, until }) =>
    (until - from > maxRecords ? [from, until - 1] : Array.from({ length: until - from }, (_, index) => from + index)).map((offset) =>
      follow(partition, offset, result, baseline),
    ),
  );
  const sentences = Array.from(Map.groupBy(records, ({ partition, text }) => partition + text).values(), ([first, ...others]) => {
    const subject = others.length === 0 ? `offset ${first!.offset} was` : `offsets ${first!.offset} to ${others.at(-1)!.offset} were`;
    return `${first!.partition} ${subject} ${first!.text}`;
  });
  const [fate = 'once', ...otherFates] = new Set(records.map((record) => record.fate));
  const history = { text: sentences.join(' '), fate: otherFates.length === 0 ? fate : undefined };
  if (hit?.write === undefined || !isLost(hit.write, result.seen, baseline)) return history;
  const text = [...sentences, `The write to ${hit.write.topic} was never stored.`].join(' ');
  return { text, fate: records.every(({ isCommitted }) => isCommitted) ? 'lost' : fate === 'once' ? undefined : history.fate };
}

/** Returns the records that may have been in processing when the fault hit. Some services commit an offset before they process it. */
function findInWork(events: readonly Event[], hit: number, { trace }: Observation): Delivery[] {
  const order = trace.events.flatMap(({ type }) => (type === 'step' || type === 'commit' ? type : []));
  const [commitsFirst, commitsLast] = [order[0] === 'commit' && order.at(-1) === 'step', order[0] === 'step' && order.at(-1) === 'commit'];
  const indexBefore = (type: Event['type'], end: number) => events.findLastIndex((event, index) => event.type === type && index < end);
  return [...new Set(events.slice(0, hit).flatMap((event) => (event.type === 'delivery' ? event.partition : [])))].map((partition) => {
    const isOwn = (event: Event): event is Event & Delivery => 'partition' in event && event.partition === partition;
    const reached = (type: Event['type'], end: number) =>
      events
        .slice(0, Math.max(0, end))
        .filter(isOwn)
        .findLast((event) => event.type === type)?.until ?? 0;
    const from = reached('commit', commitsLast ? hit : indexBefore('step', indexBefore('commit', hit)));
    const until = reached(commitsFirst ? 'commit' : 'delivery', hit);
    // Without a restart, a consumer seeks back to the record that has failed.
    const next = events.slice(hit).find((event) => event.type === 'start' || (event.type === 'delivery' && isOwn(event)));
    return { partition, from: next?.type === 'delivery' && next.from < until ? Math.max(from, next.from) : from, until };
  });
}

function follow(partition: string, offset: number, { failure, seen: { trace } }: RunResult, baseline: Observation) {
  const { events } = trace;
  const covers = (event: Event) => 'partition' in event && event.partition === partition && event.from <= offset && offset < event.until;
  const deliveriesIn = (all: readonly Event[]) => all.filter((event) => event.type === 'delivery').filter(covers);
  const deliveries = deliveriesIn(events);
  if (deliveries[0] === undefined) return { partition, offset, isCommitted: false, fate: 'missed', text: 'never delivered.' } as const;
  const { groups } = deliveries.at(-1)!;
  const repeats = deliveries.length - Math.max(groups, deliveriesIn(baseline.trace.events).length);
  const commit = events.findIndex((event) => event.type === 'commit' && covers(event));
  const untilCommit = commit < 0 ? events : events.slice(0, commit);
  const last = untilCommit.findLast(({ type }) => type === 'step' || type === 'delivery' || type === 'interruption');
  const interruption = events.find(({ type }) => type === 'interruption');
  const isEarly = interruption !== undefined && !untilCommit.includes(interruption);
  const isAbandoned = commit >= 0 && (isEarly || last?.type === 'interruption');
  const isStalled = commit < 0 && (baseline.commitsPromptly || (baseline.trace.committedAt > 0 && isTimeout(failure!)));
  const usual: Fate = isAbandoned ? 'abandoned' : repeats > 0 ? 'repeated' : 'once';
  const times = `${['once', 'twice'][deliveries.length - 1] ?? `${deliveries.length} times`}${groups > 1 ? ` to ${groups} groups` : ''}`;
  const end =
    commit < 0
      ? `not committed${groups > 1 ? ' by each' : ''}`
      : `committed${isEarly ? ' before the fault was over' : isAbandoned ? ' without another attempt' : ''}`;
  const steps = untilCommit.slice(events.indexOf(deliveries[0])).filter((event) => event.type === 'step');
  const work = [...Map.groupBy(steps, ({ text }) => text)].map(([text, { length }]) => pluralize(length, text)).join(' and ');
  const text = `delivered ${times}, and ${end}.${work && ` Meanwhile, the service sent ${work}, for this or other records.`}`;
  return {
    partition,
    offset,
    isCommitted: commit >= 0,
    fate: isStalled ? (repeats < manyRepeats ? 'stalled' : 'looping') : usual,
    text,
  } as const;
}

/** A repeat may write other content. So a write is lost only if its topic also lacks a record. */
function isLost({ topic, contents }: Write, seen: Observation, baseline: Observation): boolean {
  const stored = seen.trace.stored.get(topic) ?? [];
  const usual = baseline.writtenBefore.get(seen.inputs.length)?.get(topic) ?? baseline.trace.stored.get(topic)?.length ?? 0;
  return stored.length < usual && contents.some((content) => !stored.includes(content));
}
