import { defineCounter, defineGauge, type MetricDefinition } from '../definition.ts';
import type { Collector, ScrapeContext } from '../metric-samples.ts';

const ofController = (name: string, help: string) => defineGauge(`kafkalite_backup_${name}`, 'controller', [], help);

const enabled = defineGauge('kafkalite_backup_enabled', 'broker', [], '1 if this broker has a bucket, else 0.');
const age = ofController(
  'age_seconds',
  'The newest restore point has everything that was committed this long ago. It stays low in an idle cluster. Missing without a restore point.',
);
const maxAge = ofController(
  'max_age_seconds',
  'Age above which the backup is stale: bucket.upload.interval.ms plus bucket.stale.after.ms.',
);
const oldestPoint = ofController('oldest_point_timestamp_seconds', 'Time of the oldest restore point, in seconds since 1970.');
const storedBytes = ofController('stored_bytes', 'Size of the records in the bucket.');
const damagedObjects = ofController('damaged_objects', 'Number of missing and damaged objects that the uploader has found.');
const puts = defineCounter(
  'kafkalite_backup_puts_total',
  'controller',
  ['purpose'],
  'Objects written to the bucket since this broker became the controller. The label purpose is backup or merging.',
);
const uploadedBytes = defineCounter(
  'kafkalite_backup_uploaded_bytes_total',
  'controller',
  [],
  'Bytes of records written to the bucket since this broker became the controller, also for merging.',
);
const pendingBytes = defineGauge(
  'kafkalite_backup_pending_bytes',
  'broker',
  [],
  'Approximate size of the records on this broker that are not uploaded yet. It includes followers, so a sum counts each replica.',
);
const diskFullIn = defineGauge(
  'kafkalite_backup_disk_full_in_seconds',
  'broker',
  [],
  'Time until the disk is full, at the rate of the last 15 minutes. Reported only while the backup is stale and the free space shrinks.',
);

/** Metrics of the backup to a bucket. */
export function backupCollector(): Collector {
  return {
    title: 'Backup',
    metrics: [enabled, age, maxAge, oldestPoint, storedBytes, damagedObjects, puts, uploadedBytes, pendingBytes, diskFullIn],
    collect: collectBackupMetrics,
  };
}

async function collectBackupMetrics({ telemetry, samples }: ScrapeContext): Promise<void> {
  const { backup } = telemetry.services;
  const setSeconds = (metric: MetricDefinition, ms: number | undefined) => {
    if (ms !== undefined) samples.set(metric, ms / 1000);
  };
  const backlog = await backup.monitor.measureBacklog();
  samples.set(enabled, Number(backlog.hasBucket));
  if (!backlog.hasBucket) return;
  samples.set(pendingBytes, backlog.pendingBytes);
  setSeconds(diskFullIn, backlog.diskFullInMs ?? undefined);
  const uploader = backup.status;
  if (uploader === undefined) return;
  const summary = backup.monitor.summarize();
  setSeconds(age, summary.ageMs);
  setSeconds(maxAge, summary.maxAgeMs);
  setSeconds(oldestPoint, summary.oldestPointMs);
  if (summary.storedBytes !== undefined) samples.set(storedBytes, summary.storedBytes);
  samples.set(damagedObjects, summary.damageCount);
  for (const [purpose, count] of Object.entries(uploader.puts)) samples.set(puts, count, purpose);
  samples.set(uploadedBytes, uploader.uploadedBytes);
}
