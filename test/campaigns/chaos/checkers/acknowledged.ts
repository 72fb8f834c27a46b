import { type History, offsetOfValue } from '../history.ts';

/** An acknowledged value that is not in the log at the end of the run. */
export interface MissingValue {
  readonly reading: number;
  readonly partition: number;
  readonly value: number;
  /** The acknowledged offset. Undefined if the response contained none. */
  readonly offset: number | undefined;
  /** True if the value was certainly written to the log: a consumer received the value, or the log has records at higher offsets. */
  readonly wasInLog: boolean;
}

/**
 * Finds acknowledged values that are not in the log at the end of the run. {@link lostValueChecker} reports the values that were certainly
 * written to the log, and {@link unseenValueChecker} reports the others.
 */
export function* findMissingValues(history: History): Generator<MissingValue, void, undefined> {
  const wasRead = new Uint8Array(history.size);
  for (const { values } of history.reads) for (const value of values) wasRead[value] = 1;
  // If the log could not be read at the end of the run, every acknowledged value that no client read counts as missing.
  for (const reading of history.finalReadings.length > 0 ? history.finalReadings : [0]) {
    const ends = new Map<number, number>();
    const isThere = new Uint8Array(history.size);
    for (const read of history.reads) {
      if (read.finalReading !== reading) continue;
      read.values.forEach((value, i) => {
        isThere[value] = 1;
        ends.set(read.partition, Math.max(ends.get(read.partition) ?? 0, offsetOfValue(read, i) + 1));
      });
    }
    for (const { outcome, values, offset, partition } of history.sends) {
      if (outcome !== 'ok') continue;
      for (const [i, value] of values.entries()) {
        if (isThere[value] === 1) continue;
        const itsOffset = offset === undefined ? undefined : offset + i;
        const wasThere = wasRead[value] === 1 || (itsOffset !== undefined && itsOffset < (ends.get(partition) ?? 0));
        yield { reading, partition, value, offset: itsOffset, wasInLog: wasThere };
      }
    }
  }
}
