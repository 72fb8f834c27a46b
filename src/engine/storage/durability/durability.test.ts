import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Durability, type DurabilityOptions } from './durability.ts';

const small = 100;
const large = 2000;

function durabilityOf(options: Partial<DurabilityOptions> = {}): Durability {
  const defaults = { syncedOffset: 1n, logEndOffset: 1n, isTruncating: false, maxJournalAppendBytes: 1000, needsRecoveryPoint: false };
  return new Durability({ ...defaults, mode: 'fsync', ...options });
}

test.each([
  { bytes: small, busyLogs: 1, expected: true, because: 'it is small' },
  { bytes: large, busyLogs: 16, expected: false, because: 'it is large' },
  { bytes: large, busyLogs: 100, expected: true, because: 'too many logs would need their own fsync' },
  { bytes: 9000, busyLogs: 10_000, expected: false, because: 'it is very large' },
])(
  'an append of $bytes bytes with $busyLogs busy logs gets belongsInJournal = $expected, because $because',
  ({ bytes, busyLogs, expected }) => {
    expect(durabilityOf().belongsInJournal(bytes, busyLogs)).toBe(expected);
  },
);

test('the journal accepts larger appends of a new log until its first sync', () => {
  const durability = durabilityOf({ syncedOffset: 0n, logEndOffset: 0n });
  expect([32_000, 32_001].map((bytes) => durability.belongsInJournal(bytes, 1))).toEqual([true, false]);

  durability.appended(1n, 0);
  durability.syncStarted();
  durability.synced(false);

  expect([small, large].map((bytes) => durability.belongsInJournal(bytes, 1))).toEqual([true, false]);
});

test('with isStrict, records count as durable only when the recovery point is saved', () => {
  const durability = durabilityOf({ maxJournalAppendBytes: undefined, needsRecoveryPoint: true });
  durability.appended(2n, 0);
  durability.syncStarted();
  durability.synced(false);
  expect(durability.flushedOffset).toBe(1n);

  durability.recoveryPointSaved();

  expect(durability.flushedOffset).toBe(2n);
});

test('for any order of events, flushed records are recoverable, and the requested disk operations flush all other records', async () => {
  const event = fc.constantFrom('small', 'small', 'large', 'start commit', 'commit', 'refuse', 'start sync', 'sync', 'truncate');
  await fc.assert(
    fc.property(fc.array(event, { maxLength: 60, size: 'max' }), (events) => {
      const durability = durabilityOf();
      /** The index is the offset. */
      const records = [{ isInFile: true, isInJournal: false }];
      let added: typeof records = [];
      let committing: typeof records | undefined;
      let syncing: { records: typeof records; isTruncating: boolean } | undefined;
      const actions = {
        small() {
          const isJournaled = durability.belongsInJournal(small, 1);
          records.push({ isInFile: false, isInJournal: false });
          if (isJournaled) added.push(records.at(-1)!);
          durability.appended(BigInt(records.length), isJournaled ? small : 0);
        },
        large: () => durability.appended(BigInt(records.push({ isInFile: false, isInJournal: false })), 0),
        'start commit': () => (committing ??= added.splice(0)),
        commit() {
          for (const record of committing ?? []) record.isInJournal = true;
          if (committing) durability.journaled(BigInt(records.indexOf(committing.at(-1)!) + 1));
          committing = undefined;
        },
        refuse() {
          added = [];
          durability.journalRefused();
        },
        'start sync'() {
          if (!syncing) durability.syncStarted();
          syncing ??= { records: [...records], isTruncating: false };
        },
        sync() {
          for (const record of syncing?.records ?? []) record.isInFile = true;
          if (syncing) durability.synced(syncing.isTruncating);
          syncing = undefined;
        },
        truncate() {
          records.length = Math.max(1, records.length - 2);
          if (syncing) syncing.isTruncating = true;
          durability.truncated(BigInt(records.length));
        },
      };
      const run = (name: keyof typeof actions) => {
        actions[name]();
        const flushed = records.slice(0, Number(durability.flushedOffset));
        expect(flushed.filter(({ isInFile, isInJournal }) => !isInFile && !isInJournal)).toEqual([]);
      };
      for (const name of events) run(name);
      for (let round = 0; round < 4; round++) {
        if (durability.nextOperation === 'sync files') for (const name of ['start sync', 'sync'] as const) run(name);
        if (durability.nextOperation === 'commit journal') for (const name of ['start commit', 'commit'] as const) run(name);
      }
      expect([durability.flushedOffset, durability.nextOperation]).toEqual([BigInt(records.length), undefined]);
    }),
    { numRuns: 1000 },
  );
});
