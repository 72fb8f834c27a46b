/**
 * The names in a data directory that Apache Kafka does not have, and ignores. They are part of the data format: see `data-format.ts`.
 * `file-names.ts` has the suffixes of segment files, and the platform owns `.lock-holder`.
 */
export const ownFiles = {
  /** The format number of the directory. This name and its content never change, because every version must read them. */
  format: 'kafka-lite-format',

  // storage/
  journal: ['journal.0', 'journal.1'],
  keptJournal: 'journal.kept',
  runMarker: '.broker-epoch',
  /** Lists the directory names of the partitions that may have lost records, one per line, until the controller knows of them. */
  lostPartitions: '.lost-partitions',
  diskFailure: '.disk-failure',
  diskProbe: 'disk-probe',
  ballast: 'ballast',
  /** For each partition, the offset below which compaction may have removed tombstones. */
  purgedTombstones: 'forgotten-deletions-checkpoint',
  /** In the directory of a partition. */
  salvageMarker: 'salvage-in-progress',
  /** In a `-stray` directory. */
  quarantineReason: 'reason.txt',
  /** In a `-stray` directory that may have the last copy of acknowledged records. It contains their topic id. */
  quarantineKeep: 'keep',

  // raft/
  electionCopy: 'metadata-election.json',
  metadataRepair: 'metadata-repair.json',
  formation: 'formation.json',

  // broker/
  peers: 'peers.json',
  /** Keeps the rejoin request until the broker has followed it, so that a restart does not serve the abandoned history again. */
  rejoinRequest: 'claim.json',
  successorLease: 'bucket.claim',
  /** Exists from before the first write of a restore until after the last one. */
  unfinishedRestore: 'unfinished-restore.json',
  /**
   * Written by the restore of a secure cluster. A broker that finds this file refuses to start without security, unless the operator asks
   * for that.
   */
  restoredSecureCluster: 'restored-secure-cluster',

  // security/, migrate/ and cli/
  /** A directory. `SecurityFiles` names its files. */
  security: 'security',
  /** The settings of the broker's last start. The values of secrets are not saved. */
  savedSettings: 'broker.properties',
  /** Names the bucket of the last start. */
  bucketLocation: 'bucket.location',
} as const;
