/** A deterministic test that passes without its mutant, and fails with it. */
export interface TestCounterexample {
  readonly file: string;
  /** A part of the test's name. */
  readonly name: string;
  /** A part of the error message. */
  readonly failsWith: string;
}

/** The counterexamples of mutants that need a more exact order of events than a plan can give. */
export const testCounterexamples: Readonly<Record<string, TestCounterexample>> = {
  'isr-instead-of-maximal-isr': { file: 'simulator/scenarios/in-sync-sets.test.ts', name: 'KAFKA-9672', failsWith: 'P3: ' },
  'fetch-of-any-incarnation': { file: 'simulator/scenarios/in-sync-sets.test.ts', name: 'KAFKA-15221', failsWith: 'P6: ' },
  'join-below-epoch-start': { file: 'simulator/scenarios/in-sync-sets.test.ts', name: 'KAFKA-7128', failsWith: 'P6: ' },
  'truncate-by-one-epoch': { file: 'simulator/scenarios/in-sync-sets.test.ts', name: 'KIP-279', failsWith: 'has ISR' },
  'offsets-in-transaction-get-partition-error': {
    file: 'simulator/scenarios/transactions.test.ts',
    name: 'group coordinator stops while it verifies',
    failsWith: 'returned NOT_LEADER_OR_FOLLOWER',
  },
  'cold-start-does-not-wait': {
    file: 'simulator/scenarios/identity.test.ts',
    name: 'copies of different ages',
    failsWith: 'AssertionError',
  },
  'later-observer-is-ignored': {
    file: 'simulator/scenarios/identity.test.ts',
    name: 'copies of different ages',
    failsWith: 'AssertionError',
  },
  'shutdown-does-not-drain': { file: 'simulator/scenarios/handovers.test.ts', name: 'followers that need seconds', failsWith: 'P17' },
  'handover-accepts-records': {
    file: 'simulator/scenarios/handovers.test.ts',
    name: 'whose successor stalls',
    failsWith: 'to be greater than 400',
  },
  'handover-does-not-wait': { file: 'simulator/scenarios/handovers.test.ts', name: 'fails no waiting write', failsWith: 'P17' },
  'handover-is-never-cancelled': {
    file: 'simulator/scenarios/handovers.test.ts',
    name: 'whose successor lags',
    failsWith: 'AssertionError',
  },
  'damage-is-not-reported': { file: 'simulator/scenarios/handovers.test.ts', name: 'a damaged leader', failsWith: 'AssertionError' },
  'reads-take-all-threads': { file: 'simulator/scenarios/slow-disks.test.ts', name: 'replaying consumers', failsWith: 'AssertionError' },
  'load-counts-as-slow-disk': { file: 'simulator/scenarios/slow-disks.test.ts', name: 'a hot partition', failsWith: 'AssertionError' },
  'other-slow-disks-ignored': {
    file: 'simulator/scenarios/slow-disks.test.ts',
    name: 'moves once, moves back',
    failsWith: 'AssertionError',
  },
  // In a cluster, the leader steps down for a longer log, which hides this bug.
  'loss-per-broker': {
    file: 'src/engine/storage/recovery/missing-files.test.ts',
    name: 'counts as a loss of that partition',
    failsWith: 'AssertionError',
  },
  'http-sends-again': {
    file: 'src/engine/broker/requests/local-cluster.test.ts',
    name: 'is not retried after a connection reset',
    failsWith: 'AssertionError',
  },
  'journal-keeps-truncated': {
    file: 'src/engine/storage/journal/restore.test.ts',
    name: 'does not restore truncated records',
    failsWith: 'AssertionError',
  },
  'journal-skips-holes': {
    file: 'src/engine/storage/journal/journal.test.ts',
    name: 'earlier records that bypassed the journal',
    failsWith: 'AssertionError',
  },
  'truncation-erases': {
    file: 'src/engine/replication/replica-fetcher.test.ts',
    name: 'quarantines diverging records',
    failsWith: 'AssertionError',
  },
  'producers-not-truncated': {
    file: 'src/engine/storage/log/truncation.test.ts',
    name: 'retries of the last five remaining batches',
    failsWith: 'AssertionError',
  },
  'gaps-need-compact-policy': {
    file: 'src/engine/replication/replica-fetcher.test.ts',
    name: 'although the topic is no longer compacted',
    failsWith: 'AssertionError',
  },
};
