/** Formats the report of `explore`: what the service did, where the fault happened, what was expected, and the usual fix. */
import { inspect } from 'node:util';
import type { Exploration, FaultKind } from './api.ts';
import { nameOfFault, type PlannedFault } from './fault-name.ts';
import type { RunResult } from './run.ts';
import type { Baseline } from './stage.ts';

const linesBeforeFault = 4;
const maxStoryLines = 16;
const maxErrorLines = 12;

/** The text that follows "fails if" in the report, for each kind of fault. */
const conditions: Record<FaultKind, string> = {
  restart: 'the service is restarted between two records',
  redelivery: 'a commit fails, and another instance gets the records again',
  duplicate: 'an input record was written twice',
  'session-expiry': 'the session of its consumer expires',
  'failed-write': 'a write fails',
  'retriable-error': 'a write fails once with a retriable error',
  'lost-response': 'the response to a write is lost',
  crash: 'the service is killed during a write',
  'offset-gaps': 'the offsets of its input have gaps',
  tombstone: 'a compacted topic has a tombstone',
  'late-partition': 'one partition is read later than the others',
};

/** The reason and the usual remedy of each type of bug. */
const explanations = {
  repeat:
    'Kafka can deliver a record twice. Store an id with each result. For a known id, change nothing, but write the same output again.',
  duplicate:
    "A producer that retries can write a record twice, at two offsets. Recognize a repeat by an id in the record. If your producers never do that, skip the fault 'duplicate'.",
  loss: 'The input was committed, but its output was never written. Commit an offset only after its writes have succeeded, and end the process if one fails. Many clients commit automatically before that. A repeat must write its output again.',
  stopped:
    'A rebalance or a failed commit is normal, but this consumer did not return. Catch the error and go on: Kafka delivers the records again. Or end the process, so that it is restarted.',
  stuck: 'A service that cannot stop is killed in production. Close all its clients, and give each retry loop a way out.',
  state:
    'The service loses what it keeps in memory when it restarts, or when a partition moves. Store that state before the commit, or rebuild it at the start.',
  order:
    'The retry of a write has overtaken, repeated or replaced other writes. Enable idempotence in the producer and give records a key, or wait for each write.',
  'offset-gaps': 'Transactions and compaction leave gaps between offsets. Use the offsets that you have received, and never count them.',
  tombstone: 'In a compacted topic, a record without a value deletes its key. Handle a null value.',
  'late-partition':
    'Kafka keeps an order only within one partition. Keep a record until the one that it depends on has arrived, or write both with the same key to the same topic.',
} as const;

const repeatWithTransactions =
  'Kafka can deliver a record twice. For exactly once, write the output and commit the offsets in one transaction, and abort it after any error.';

/** The faults that reveal the same bug. The report describes only the run of the first fault, step by step. */
export interface Bug {
  readonly type: keyof typeof explanations;
  readonly faults: PlannedFault[];
  readonly result: RunResult;
}

/** Classifies a bug by what was observed in the failed run. The kind of fault is not enough, because most faults have several effects. */
export function classify({ kind }: PlannedFault, result: RunResult, baseline: Baseline, known: readonly Bug[]): Bug['type'] {
  const isKnown = (type: Bug['type']) => known.some((bug) => bug.type === type);
  if (result.failure!.type === 'stuck') return 'stuck';
  if (kind === 'offset-gaps' || kind === 'tombstone' || kind === 'late-partition') return kind;
  if (result.failure!.type === 'stopped') return 'stopped';
  if (kind === 'duplicate') return isKnown('repeat') ? 'repeat' : 'duplicate';
  if (result.hasRestarted && isKnown('state')) return 'state';
  const lacksOutput = [...baseline.trace.written].some(([topic, count]) => (result.seen.trace.written.get(topic) ?? 0) < count);
  // Detect a stopped service by its lag, not by its fetches. Some clients keep fetching in the background after the service's loop has
  // ended.
  if (lacksOutput && result.hasLag && baseline.commitsPromptly) return 'stopped';
  if (kind === 'restart') return result.hasRedelivered && !lacksOutput ? 'repeat' : 'state';
  if (lacksOutput && kind !== 'lost-response') return 'loss';
  if (result.hasRedelivered) return 'repeat';
  return kind === 'failed-write' || kind === 'retriable-error' || kind === 'lost-response' ? 'order' : 'loss';
}

export function describeBugs(bugs: readonly Bug[], isExactlyOnce: boolean): string {
  const describe = ({ type, faults: [first, ...others], result }: Bug, index: number) =>
    [
      `${index === 0 ? 'The test passes without faults, but fails' : 'It also fails'} if ${conditions[first!.kind]}:`,
      describeFailure(result),
      type === 'repeat' && isExactlyOnce ? repeatWithTransactions : explanations[type],
      ...(others.length === 0 ? [] : [`The same bug shows with ${others.map(nameOfFault).join(', ')}.`]),
      `Repeat this run: KAFKA_FAULT='${nameOfFault(first!)}'`,
    ].join('\n');
  return bugs.map(describe).join('\n\n');
}

/** Formats the report of a failed run: the steps before and after the fault, and then the error. */
export function describeFailure({ story, failure }: RunResult): string {
  const from = Math.max(0, story.findIndex(({ isFault }) => isFault) - linesBeforeFault);
  const lines = story
    .slice(from)
    .map(({ text, isFault, count }) => `  ${isFault ? '>' : ' '} ${text}${count > 1 ? ` (${count} times)` : ''}`);
  const error = [...messageOf(failure!.error).split('\n'), ...describeValues(failure!.error)].filter((line) => line.trim() !== '');
  return [
    ...(from > 0 ? ['    ...'] : []),
    ...shorten(lines, maxStoryLines),
    ...shorten(
      error.map((line) => `  ${line}`),
      maxErrorLines,
    ),
  ].join('\n');
}

/**
 * Formats the expected and actual values if Vitest has truncated them in an assertion message. The report needs these values, because
 * Vitest shows a diff only for the first bug.
 */
function describeValues(error: unknown): string[] {
  const { actual, expected } = Object(error) as { actual?: unknown; expected?: unknown };
  if (expected === undefined || !/…|\[ Array\(/.test(messageOf(error))) return [];
  return Object.entries({ expected, actual }).map(
    ([name, value]) => `${name}: ${inspect(value, { breakLength: 1000, maxArrayLength: 10 })}`,
  );
}

export function summarize({ survived, notTried }: Omit<Exploration, 'summary'>, crashes: readonly string[]): string {
  const byReason = Map.groupBy(notTried, ({ reason }) => reason);
  return [
    survived.length === 0 ? 'No fault was tried.' : `The test survives ${survived.length === 1 ? '1 fault' : `${survived.length} faults`}:`,
    ...Array.from(Map.groupBy(survived, (name) => name.split(':')[0]).values(), (names) => `  ${names.join(', ')}`),
    ...(crashes.length === 0 ? [] : [`The service has crashed, and was started again: ${crashes.join(', ')}.`]),
    ...Array.from(byReason, ([reason, faults]) => `Not tried: ${faults.map(({ fault }) => fault).join(', ')} (${reason}).`),
  ].join('\n');
}

function shorten(lines: readonly string[], count: number): readonly string[] {
  return lines.length <= count ? lines : [...lines.slice(0, count - 1), '    ...'];
}

export function messageOf(error: unknown): string {
  const { message } = Object(error) as { message?: unknown };
  // Remove the ANSI colours from Jest's assertion messages.
  return String(message || error).replaceAll(/\u001b\[\d+m/g, '');
}
