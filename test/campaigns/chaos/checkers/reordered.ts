import { type History, parseStream, type SentBatch } from '../history.ts';
import { type Checker, Findings } from './checker.ts';

/** Finds values that are in the wrong order in the log (P12, I1). */
export const reorderedValueChecker: Checker = {
  name: 'reordered',
  invariants: 'P12, I1',
  finds: 'a value at a lower offset than a value that was sent before it',
  check(history) {
    const findings = new Findings();
    const sendOf: (SentBatch | undefined)[] = new Array(history.size);
    for (const send of history.sends) for (const value of send.values) sendOf[value] = send;
    for (const [partition, log] of history.finalLogs(history.finalReadings[0] ?? 0)) {
      checkOrderOfSends(partition, log, sendOf, history, findings);
      checkOrderPerProducer(partition, log, sendOf, history, findings);
    }
    return findings;
  },
};

/**
 * Finds values that were sent after another value was acknowledged, but have a lower offset than that value. Searches the log from its end
 * to its start.
 */
function checkOrderOfSends(
  partition: number,
  log: readonly number[],
  sendOf: readonly (SentBatch | undefined)[],
  history: History,
  findings: Findings,
): void {
  let firstCompleted: { at: number; value: number; offset: number } = { at: Number.POSITIVE_INFINITY, value: -1, offset: -1 };
  for (let offset = log.length - 1; offset >= 0; offset--) {
    const value = log[offset];
    const send = value === undefined ? undefined : sendOf[value];
    if (value === undefined || send === undefined) continue;
    const further = firstCompleted;
    if (further.at < send.invokedAt) {
      findings.add(
        () =>
          `${history.text(value)} at ${partition}/${offset} was sent at ${send.invokedAt} ms, after ${history.text(further.value)} at ${further.offset} was acknowledged at ${further.at} ms`,
      );
    }
    if (send.outcome === 'ok' && send.completedAt < further.at) firstCompleted = { at: send.completedAt, value, offset };
  }
}

function checkOrderPerProducer(
  partition: number,
  log: readonly number[],
  sendOf: readonly (SentBatch | undefined)[],
  history: History,
  findings: Findings,
): void {
  const last = new Map<string, number>();
  for (const [offset, value] of log.entries()) {
    if (value === undefined || !sendOf[value]?.isOrdered) continue;
    const { stream, number } = parseStream(history.text(value));
    const before = last.get(stream);
    // If two values of a producer have the same number, they are duplicates, which `duplicateChecker` reports.
    if (before !== undefined && number < before)
      findings.add(() => `${history.text(value)} at ${partition}/${offset} comes after number ${before} of its producer`);
    last.set(stream, Math.max(before ?? -1, number));
  }
}
