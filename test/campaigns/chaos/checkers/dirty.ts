import type { SentBatch } from '../history.ts';
import { type Checker, Findings } from './checker.ts';

/** Finds values in the log that were rejected, or that no client sent to this partition (P16, H1). */
export const dirtyReadChecker: Checker = {
  name: 'dirty',
  invariants: 'P16, H1',
  finds: 'a value that was read, though it was rejected or never sent',
  check(history) {
    const findings = new Findings();
    const sendOf: (SentBatch | undefined)[] = new Array(history.size);
    for (const send of history.sends) for (const value of send.values) sendOf[value] = send;
    const isReported = new Uint8Array(history.size);
    for (const { values, partition, requestedOffset, process } of history.reads) {
      for (const value of values) {
        const send = sendOf[value];
        if (send !== undefined && send.outcome !== 'fail' && send.partition === partition) continue;
        if (isReported[value] === 1) continue;
        isReported[value] = 1;
        const why =
          send === undefined
            ? 'no client sent it'
            : send.outcome === 'fail'
              ? 'it was rejected'
              : `it was sent to partition ${send.partition}`;
        findings.add(() => `${process} read ${history.text(value)} in a fetch at ${partition}/${requestedOffset}, but ${why}`);
      }
    }
    return findings;
  },
};
