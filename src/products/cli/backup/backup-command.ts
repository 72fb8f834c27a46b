import { addBucketFlags } from '../common/bucket-flags.ts';
import { addClusterOptions } from '../common/command-help.ts';
import { exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

/** Adds `backup status`, `backup verify` and `backup copy`. */
export function addBackupCommands(program: Command): void {
  const backup = program.command('backup').description('check or move the backup in a bucket');
  backup.addHelpText(
    'after',
    `
To start a backup, start the brokers with --bucket. See docs/operating/backup.md.
To restore a cluster or a topic, see: kafka-lite-cluster restore --help`,
  );
  const status = backup.command('status').description('show the restore points, their age and the problems of the backup');
  addBucketFlags(addClusterOptions(status), 'read this bucket instead of asking a cluster')
    .option('--max-age <duration>', 'age above which the backup is stale (default: as set in the cluster, or 5m for a bucket)')
    .addHelpText(
      'after',
      `
A cluster also shows the backlog of each broker. A bucket also shows its owner, and the deleted topics that you can restore.
To start a backup, start the brokers with --bucket. See docs/operating/backup.md.

Examples:
  kafka-lite-cluster backup status --bootstrap-server=localhost:8080
  kafka-lite-cluster backup status --bucket=s3://backups/kafka --max-age=1h
${exitCodesHelp({
  0: 'the backup is current',
  3: 'the cluster has no bucket, or the bucket has no backup',
  4: 'not ready: no response in time, or the first restore point is not written yet',
  7: 'the backup is stale',
  8: 'the backup is damaged',
})}`,
    )
    .runs(async () => (await import('./backup-status.ts')).backupStatus);
  addBucketFlags(backup.command('verify').description('read the whole backup, and check that every restore point is complete'))
    .option('--resume <position>', 'continue at the position that an interrupted run has printed')
    .option('--json', 'print one line of JSON, for scripts')
    .addHelpText(
      'after',
      `
The cluster may be running. The command downloads all records, so your provider may charge for the traffic.

Examples:
  kafka-lite-cluster backup verify --bucket=s3://backups/kafka
${exitCodesHelp({ 0: 'the backup is intact', 3: 'the bucket has no restore point', 4: 'the bucket does not respond', 8: 'the backup is damaged' })}`,
    )
    .runs(async () => (await import('./backup-verify.ts')).backupVerify);
  addBucketFlags(backup.command('copy').description('copy the backup to another bucket or prefix, or to change its key'))
    .requiredOption('--to <url>', 'empty prefix for the copy')
    .option('--to-key-file <file>', 'file with the key of the copy (default: that of the backup)')
    .option('--unencrypted', 'do not encrypt the copy')
    .addHelpText(
      'after',
      `
Tiered topics stay readable. While the cluster runs, the command copies only the records. Stop all brokers, run it again, and start them
with the new bucket and key. Both buckets get their credentials from the same AWS_ variables.

Examples:
  kafka-lite-cluster backup copy --bucket=s3://backups/kafka --to=s3://backups/encrypted --to-key-file=bucket.key
${exitCodesHelp({ 0: 'the copy is complete', 3: null, 4: 'the cluster still runs, or a bucket does not respond' })}`,
    )
    .runs(async () => (await import('./backup-copy.ts')).backupCopy);
}
