import { type History, offsetOf, type Send } from './history.ts';
import { replayShareGroup } from './share-group.ts';

type Findings = Generator<string, void, undefined>;

/** Each checker takes time linear in the size of the history. The invariants are those of docs/internals/invariants.md. */
const checkers = {
  lost: { invariants: 'P1', find: (history: History) => findMissing(history, { wasInLog: true }) },
  unseen: { invariants: 'P1, L3', find: (history: History) => findMissing(history, { wasInLog: false }) },
  duplicate: { invariants: 'I2, H2', find: findDuplicates },
  reordered: { invariants: 'P12, I1', find: findReordered },
  dirty: { invariants: 'P16, H1', find: findDirty },
  'inconsistent offset': { invariants: 'P13', find: findInconsistentOffsets },
  'non-monotonic': { invariants: 'P2, P3, P14', find: findNonMonotonic },
  'above high watermark': { invariants: 'P10, H4', find: findUncommittedReads },
  'torn batch': { invariants: '', find: findTornBatches },
  reader: { invariants: '', find: findSkipsAndRepeats },
  'committed offset': { invariants: '', find: findWrongCommittedOffsets },
  'share group': { invariants: '', find: findShareViolations },
  'roll back': { invariants: '', find: findExcessiveLoss },
};

type CheckerName = keyof typeof checkers;

const maxExamples = 20;

export interface CheckerResult {
  readonly name: string;
  readonly invariants: string;
  readonly count: number;
  /** Descriptions of the first violations. */
  readonly examples: readonly string[];
}

export function runCheckers(history: History, names = Object.keys(checkers) as readonly CheckerName[]): CheckerResult[] {
  return names.map((name) => {
    const { invariants, find } = checkers[name];
    const examples: string[] = [];
    let count = 0;
    for (const finding of find(history)) if (count++ < maxExamples) examples.push(finding);
    return { name, invariants, count, examples };
  });
}

/**
 * Checks a history. Stop the producers and read the logs first, because every recorded value must be in every final reading.
 * @param names the checkers to run; by default all
 * @returns the first violations of each checker
 */
export function check(history: History, names?: readonly CheckerName[]): string[] {
  return runCheckers(history, names).flatMap(({ name, examples }) => examples.map((example) => `${name}: ${example}`));
}

/** Acknowledged values that a final reading lacks. A value was in the log if a client read it, or if the log continues after its offset. */
function* findMissing(history: History, { wasInLog }: { wasInLog: boolean }): Findings {
  const wasRead = new Uint8Array(history.texts.length);
  for (const { values } of history.reads) for (const value of values) wasRead[value] = 1;
  // Without a final reading, every acknowledged value is missing.
  for (const [reading, logs] of history.finalLogs.size > 0 ? history.finalLogs : new Map<number, number[][]>([[1, []]])) {
    const offsets = offsetsByValue(history, logs);
    for (const { outcome, values, offset, partition } of history.sends) {
      if (outcome !== 'acknowledged') continue;
      for (const [index, value] of values.entries()) {
        if (offsets[value]! >= 0) continue;
        const itsOffset = offset === undefined ? undefined : offset + index;
        if (wasInLog === (wasRead[value] === 1 || (itsOffset !== undefined && itsOffset < (logs[partition]?.length ?? 0))))
          yield `${history.texts[value]} was acknowledged at ${partition}/${itsOffset ?? '?'} and is missing from final reading ${reading}`;
      }
    }
  }
}

/** Values at two offsets. Clients never reuse a value. A producer that retries without idempotence sets `mayBeDuplicated`. */
function* findDuplicates(history: History): Findings {
  const sendOf = sendsByValue(history);
  const partitions = new Int32Array(history.texts.length);
  const offsets = new Float64Array(history.texts.length).fill(-1);
  const reported = new Set<string>();
  for (const read of history.reads) {
    for (const [index, value] of read.values.entries()) {
      if (sendOf[value]?.mayBeDuplicated) continue;
      const offset = offsetOf(read, index);
      if (offsets[value] === -1) [partitions[value], offsets[value]] = [read.partition, offset];
      if (offsets[value] === offset && partitions[value] === read.partition) continue;
      yield* once(reported, `${history.texts[value]} is at ${partitions[value]}/${offsets[value]} and at ${read.partition}/${offset}`);
    }
  }
}

/** Values that precede a value that was acknowledged before they were sent, or that their ordered producer sent earlier. */
function* findReordered(history: History): Findings {
  const { texts, sends, finalLogs } = history;
  const sendOf = sendsByValue(history);
  const ranks = new Uint32Array(texts.length);
  let rank = 0;
  for (const { values } of sends) for (const value of values) ranks[value] = rank++;
  for (const [partition, log = []] of finalLogs.get(1)?.entries() ?? []) {
    let firstAcknowledged = { at: Number.POSITIVE_INFINITY, value: -1 };
    const firstSent = new Map<string, number>();
    for (let offset = log.length - 1; offset >= 0; offset--) {
      const value = log[offset]!;
      const send = sendOf[value];
      if (send === undefined) continue;
      // Check only the acknowledged copy, because the request of another copy may arrive at any time.
      if (send.mayBeDuplicated && offset - send.values.indexOf(value) !== send.offset) continue;
      if (firstAcknowledged.at < send.invokedAt)
        yield `${texts[value]} at ${partition}/${offset} precedes ${texts[firstAcknowledged.value]}, which was acknowledged before it was sent`;
      if (send.acknowledgedAt < firstAcknowledged.at) firstAcknowledged = { at: send.acknowledgedAt, value };
      if (!send.isOrdered) continue;
      const later = firstSent.get(send.process);
      if (later === undefined || ranks[value]! <= ranks[later]!) firstSent.set(send.process, value);
      else yield `${texts[value]} at ${partition}/${offset} precedes ${texts[later]}, which its producer sent earlier`;
    }
  }
}

/** Read values that were rejected, rolled back, never sent, sent to another partition, or changed. */
function* findDirty(history: History): Findings {
  const sendOf = sendsByValue(history);
  const nameOf = (value: number) => history.texts[value]!.split('#')[0]!;
  let sentNames: Set<string> | undefined;
  const explain = (value: number, partition: number) => {
    const send = sendOf[value];
    if (send === undefined) {
      sentNames ??= new Set(history.sends.flatMap(({ values }) => values.map(nameOf)));
      return sentNames.has(nameOf(value)) ? 'it was sent with another checksum' : 'no client sent it';
    }
    if (send.outcome === 'rejected' || send.outcome === 'rolled back') return `it was ${send.outcome}`;
    return send.partition === partition ? undefined : `it was sent to partition ${send.partition}`;
  };
  const reported = new Set<string>();
  for (const read of history.reads) {
    for (const [index, value] of read.values.entries()) {
      const why = explain(value, read.partition);
      if (why !== undefined) yield* once(reported, `${history.texts[value]} is at ${read.partition}/${offsetOf(read, index)}, but ${why}`);
    }
  }
}

/** Offsets at which clients saw different values, in reads or in acknowledgements. */
function* findInconsistentOffsets({ texts, sends, reads }: History): Findings {
  const logs: { values: number[]; processes: string[] }[] = [];
  const findings = new Set<string>();
  const see = (partition: number, offset: number, value: number, process: string) => {
    const log = (logs[partition] ??= { values: [], processes: [] });
    const [known, first] = [(log.values[offset] ??= value), (log.processes[offset] ??= process)];
    if (known !== value) findings.add(`${partition}/${offset} is ${texts[known]} for ${first} and ${texts[value]} for ${process}`);
  };
  for (const { outcome, offset, partition, values, process } of sends)
    if (outcome === 'acknowledged' && offset !== undefined)
      for (const [i, value] of values.entries()) see(partition, offset + i, value, process);
  for (const read of reads) for (const [i, value] of read.values.entries()) see(read.partition, offsetOf(read, i), value, read.process);
  yield* findings;
}

/**
 * Offset gaps in a fetch, OFFSET_OUT_OF_RANGE at a reader's position, and end offsets that decrease for one client (KIP-207). Former
 * leaders cannot cause these violations, because the readers send the leader epoch.
 */
function* findNonMonotonic(history: History): Findings {
  const ends = new Map<string, number>();
  for (const event of history.events) {
    if (event.type === 'end offset') {
      const key = `${event.process}: the end offset of partition ${event.partition}`;
      if (event.offset < (ends.get(key) ?? 0)) yield `${key} decreased from ${ends.get(key)} to ${event.offset}`;
      ends.set(key, event.offset);
    }
    if (event.type !== 'read' || (!event.isOutOfRange && event.offsets === undefined)) continue;
    const fetch = `${event.process} at ${event.partition}/${event.requestedOffset}, broker ${event.broker ?? '?'}`;
    if (event.isOutOfRange) yield `${fetch}: out of range, although the reader has all records below it`;
    let expected = event.requestedOffset;
    for (const offset of event.offsets ?? []) {
      if (event.isReadCommitted ? offset < expected : offset !== expected) yield `${fetch}: expected offset ${expected}, got ${offset}`;
      expected = offset + 1;
    }
  }
}

/** Records that were read before they were committed: at or above the high watermark of their response, or gone in a final reading. */
function* findUncommittedReads({ texts, reads, finalLogs }: History): Findings {
  const reported = new Set<string>();
  const readings = [...finalLogs];
  for (const read of reads) {
    const { process, partition, highWatermark = Number.POSITIVE_INFINITY } = read;
    for (const [index, value] of read.values.entries()) {
      const offset = offsetOf(read, index);
      if (offset >= highWatermark) yield `${process} read ${texts[value]} at ${partition}/${offset} with high watermark ${highWatermark}`;
      for (const [reading, logs] of readings) {
        const found = logs[partition]?.[offset];
        if (found === value) continue;
        const other = found === undefined ? 'nothing' : texts[found];
        yield* once(reported, `${texts[value]} was read at ${partition}/${offset}, where final reading ${reading} finds ${other}`);
      }
    }
  }
}

/** Batches that are in a log only in part, or not at consecutive offsets. */
function* findTornBatches(history: History): Findings {
  for (const [reading, logs] of history.finalLogs) {
    const offsets = offsetsByValue(history, logs);
    for (const { values, partition } of history.sends) {
      const base = offsets[values[0]!]!;
      if (values.every((value, index) => offsets[value] === (base < 0 ? -1 : base + index))) continue;
      const found = values.map((value) => (offsets[value]! < 0 ? 'none' : offsets[value])).slice(0, 30);
      yield `the batch of ${history.texts[values[0]!]} has the offsets ${found} in partition ${partition} of final reading ${reading}`;
    }
  }
}

/** Stream readers that skip records, repeat records that they may not repeat, or stop before the end of the log. */
function* findSkipsAndRepeats(history: History): Findings {
  const readers = new Map<string, { mayRepeatUncommitted: boolean; positions: number[]; committed: number[] }>();
  for (const event of history.events) {
    if (event.type === 'reader') readers.set(event.process, { ...event, positions: [], committed: [] });
    if (event.type === 'commit' && readers.has(event.group)) readers.get(event.group)!.committed[event.partition] = event.offset;
    if (event.type !== 'read' || !readers.has(event.process)) continue;
    const { process, partition, requestedOffset: offset } = event;
    const { mayRepeatUncommitted, positions, committed } = readers.get(process)!;
    const position = positions[partition] ?? 0;
    if (offset > position) yield `${process} skipped from ${partition}/${position} to ${offset}`;
    if (offset < (mayRepeatUncommitted ? (committed[partition] ?? 0) : position)) yield `${process} got ${partition}/${offset} again`;
    positions[partition] = offset + 1;
  }
  for (const [process, { positions }] of readers)
    for (const [partition, end] of history.finalEnds.entries())
      if ((positions[partition] ?? 0) < end)
        yield `${process} stopped at ${partition}/${positions[partition] ?? 0}, but the log ends at ${end}`;
}

/** Stored offsets that differ from the last commit. A group with a running reader may be ahead, because the reader reports commits late. */
function* findWrongCommittedOffsets(history: History): Findings {
  const commits = new Map<string, Map<number, number>>();
  const readers = new Set<string>();
  for (const event of history.events) {
    if (event.type === 'reader') readers.add(event.process);
    if (event.type === 'commit') commits.set(event.group, (commits.get(event.group) ?? new Map()).set(event.partition, event.offset));
    if (event.type !== 'stored offsets') continue;
    for (const [partition, committed] of commits.get(event.group) ?? []) {
      const stored = event.offsets.find((each) => each.partition === partition)?.offset ?? -1;
      if (stored < committed || (stored > committed && !readers.has(event.group)))
        yield `${event.when}: group ${event.group} committed ${partition}/${committed}, but has offset ${stored}`;
    }
  }
}

/** Records that a share group lost, completed twice, got after their completion, or got with a lower delivery count. */
function* findShareViolations(history: History): Findings {
  for (const group of new Set(
    history.events.flatMap((event) => (event.type === 'deliver' || event.type === 'drained' ? event.group : [])),
  )) {
    const { violations, unfinished } = replayShareGroup(history, group);
    yield* violations;
    yield* unfinished;
  }
}

/** Acknowledged values that a restore has lost, although they are older than the allowed loss or than a restored value. */
function* findExcessiveLoss({ texts, events }: History): Findings {
  for (const event of events) {
    if (event.type !== 'roll back') continue;
    for (const { values, acknowledgedAt } of event.lost) {
      const ageMs = event.failedAt - acknowledgedAt;
      if (acknowledgedAt < event.restoredAfter) yield `${texts[values[0]!]} is missing, although a later value was restored`;
      if (ageMs > event.maxLossMs)
        yield `${texts[values[0]!]} is missing, although it was acknowledged ${ageMs.toFixed(0)} ms before the failure`;
    }
  }
}

function sendsByValue({ texts, sends }: History): (Send | undefined)[] {
  const sendOf = new Array<Send | undefined>(texts.length);
  for (const send of sends) for (const value of send.values) sendOf[value] = send;
  return sendOf;
}

/** The first offset of each value in the logs, or -1. */
function offsetsByValue({ texts }: History, logs: readonly (readonly number[])[]): Float64Array {
  const offsets = new Float64Array(texts.length).fill(-1);
  for (const log of logs) for (const [offset, value] of log?.entries() ?? []) if (offsets[value] === -1) offsets[value] = offset;
  return offsets;
}

/** Reports a finding only once, because many clients read the same record. */
function* once(reported: Set<string>, finding: string): Findings {
  if (!reported.has(finding)) yield finding;
  reported.add(finding);
}
