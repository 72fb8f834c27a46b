/**
 * Names of the files in a data directory that only this broker uses. Apache Kafka ignores them. The names are part of the data format: see
 * `data-format.ts`. The suffixes of segment files are in `file-names.ts`, and `.lock-holder` is defined by the platform layer.
 */
export const ownFiles = {
  /**
   * The file with the format number of the data directory. The name and layout of this file never change, because every version must be
   * able to read it.
   */
  format: 'kafka-lite-format',

  // storage/
  journal: ['journal.0', 'journal.1'],
  keptJournal: 'journal.kept',
  runMarker: '.broker-epoch',
  /**
   * Lists the partitions that may have lost records, with one directory name per line. A partition stays listed until the controller has
   * been informed of the loss.
   */
  lostPartitions: '.lost-partitions',
  diskFailure: '.disk-failure',
  diskProbe: 'disk-probe',
  ballast: 'ballast',
  /** For each partition, the offset below which compaction may have removed tombstones. */
  purgedTombstones: 'forgotten-deletions-checkpoint',
  /** Ties the leader epoch checkpoint to its topic. This file is in the directory of the partition. */
  epochStamp: 'leader-epoch-checkpoint.stamp',
  /** Marks an unfinished salvage. This file is in the directory of the corrupt partition. */
  salvageMarker: 'salvage-in-progress',
  /** The file in a `-stray` directory that says why the data was quarantined. */
  quarantineReason: 'reason.txt',
  /** Marks a `-stray` directory that may have the last copy of acknowledged records. The file contains the topic id of these records. */
  quarantineKeep: 'keep',
  /** Marks a `-stray` directory with evidence that acknowledged records are lost. An operator removes it to end the warning. */
  quarantineLoss: 'loss',
  /** Marks a `-stray` directory with records that were probably never acknowledged. Its content is ignored. */
  quarantinePrecaution: 'precaution',

  // raft/
  electionCopy: 'metadata-election.json',
  metadataRepair: 'metadata-repair.json',
  formation: 'formation.json',

  // broker/
  peers: 'peers.json',
  /**
   * Stores the rejoin request until the broker has carried it out. Without this file, a restarted broker would again serve the data of the
   * cluster that it has abandoned.
   */
  rejoinRequest: 'claim.json',
  successorLease: 'bucket.claim',
  /** Marks an unfinished restore. The file is created before the first write of the restore, and deleted after the last write. */
  unfinishedRestore: 'unfinished-restore.json',
  /**
   * Marker file that is written when a secure cluster is restored. If it exists, a broker starts without security only at the operator's
   * explicit request.
   */
  restoredSecureCluster: 'restored-secure-cluster',

  // security/, migrate/ and cli/
  /** The directory with the security files. `SecurityFiles` defines their names. */
  security: 'security',
  /** The settings of the broker's last start. The values of secrets are not saved. */
  savedSettings: 'broker.properties',
  /** Stores the location of the bucket that the broker used at its last start. */
  bucketLocation: 'bucket.location',
} as const;

/**
 * Whether Apache Kafka has written this text of `meta.properties`. Java puts the date into a comment, and only ZooKeeper clusters have
 * version 0. `adopt` replaces the file as its last step.
 */
export function isMetaPropertiesOfKafka(text: string): boolean {
  return /^(#\s*\w.*\d:\d\d:\d\d|version=0)/m.test(text);
}
