import { defineCounter, defineGauge, defineHistogram } from '../definition.ts';
import type { Collector, ScrapeContext } from '../metric-samples.ts';

const partitionLabels = ['topic', 'partition'];

const logSize = defineGauge('kafka_log_log_size', 'replica', partitionLabels, 'Size of the log in bytes, as shown by kafka-log-dirs.');
const logStartOffset = defineGauge('kafka_log_log_logstartoffset', 'replica', partitionLabels, 'Log start offset of this replica.');
const logEndOffset = defineGauge('kafka_log_log_logendoffset', 'replica', partitionLabels, 'Log end offset of this replica.');
const segmentCount = defineGauge('kafka_log_log_numlogsegments', 'replica', partitionLabels, 'Number of segments.');
const topicSize = defineGauge('kafkalite_topic_log_size_bytes', 'broker', ['topic'], 'Total size of the topic on this broker.');
const sizeLimit = defineGauge(
  'kafkalite_log_size_limit_bytes',
  'broker',
  [],
  'log.retention.total.size in bytes. Reported only while it is set.',
);
const protectedSize = defineGauge(
  'kafkalite_log_size_protected_bytes',
  'broker',
  [],
  'Bytes that log.retention.total.size may not delete: protected topics, and records that wait for followers or the backup.',
);
const shortenedAge = defineGauge(
  'kafkalite_topic_shortened_age_seconds',
  'broker',
  ['topic'],
  'Age of the oldest record, for each topic that log.retention.total.size has shortened on this broker. The lowest of its partitions.',
);
const offlineDirectoryCount = defineGauge(
  'kafka_log_logmanager_offlinelogdirectorycount',
  'broker',
  [],
  '1 if the data directory is offline after a disk error, else 0.',
);
const freeDiskBytes = defineGauge('kafkalite_log_directory_free_bytes', 'broker', [], 'Free space on the volume of the data directory.');
const directoryState = defineGauge(
  'kafkalite_log_directory_state',
  'broker',
  ['state'],
  'Always 1. The label state is the state of the disk: ok, low (on space), slow (an fsync takes more than 1 s), full (writes fail) or hung (writes wait).',
);
const fsyncDuration = defineHistogram('kafkalite_fsync_seconds', 'broker', [], 'Duration of fsyncs (fdatasync).');
const indexMemory = defineGauge('kafkalite_log_index_memory_bytes', 'broker', [], 'Memory that the offset indexes and time indexes use.');
const checkedSegmentBytes = defineCounter(
  'kafkalite_segment_check_bytes_total',
  'broker',
  [],
  'Bytes of closed segments read by the background check (log.segment.check.interval.ms).',
);
const corruptSegmentCount = defineCounter(
  'kafkalite_segment_check_corrupt_total',
  'broker',
  [],
  'Corrupt segments found by the background check.',
);
const quarantinedTotal = defineCounter(
  'kafkalite_set_aside_bytes_total',
  'broker',
  [],
  'Bytes that the broker has set aside since it started, because they are corrupt or incomplete.',
);
const quarantineSize = defineGauge(
  'kafkalite_set_aside_size_bytes',
  'broker',
  [],
  'Size of the bytes that are set aside in the data directory (log.set.aside.bytes). `doctor` lists them.',
);

/** Metrics of the partition logs and the data directory. */
export function logCollector(): Collector {
  return {
    title: 'Logs and disk',
    metrics: [
      logSize,
      logStartOffset,
      logEndOffset,
      segmentCount,
      topicSize,
      sizeLimit,
      protectedSize,
      shortenedAge,
      offlineDirectoryCount,
      freeDiskBytes,
      directoryState,
      fsyncDuration,
      indexMemory,
      checkedSegmentBytes,
      corruptSegmentCount,
      quarantinedTotal,
      quarantineSize,
    ],
    collect: collectLogMetrics,
  };
}

async function collectLogMetrics(scrape: ScrapeContext): Promise<void> {
  const { samples, includesPartitions } = scrape;
  const { clock, partitions, logDirectory } = scrape.telemetry.services;
  const isOffline = logDirectory.state === 'offline';
  samples.set(offlineDirectoryCount, isOffline ? 1 : 0);
  samples.addHistogram(fsyncDuration, logDirectory.syncTimes);
  samples.set(indexMemory, logDirectory.indexMemoryBytes);
  samples.set(checkedSegmentBytes, logDirectory.scrubber.checkedBytes);
  samples.set(corruptSegmentCount, logDirectory.scrubber.corruptSegments);
  samples.set(quarantinedTotal, logDirectory.quarantine.addedBytes);
  samples.set(
    quarantineSize,
    logDirectory.quarantine.items.reduce((sum, { bytes }) => sum + bytes, 0),
  );
  const freeSpace = isOffline ? null : logDirectory.monitor.status.freeBytes;
  if (freeSpace !== null) samples.set(freeDiskBytes, freeSpace);
  if (!isOffline) samples.set(directoryState, 1, logDirectory.monitor.state);
  const { status } = logDirectory.retention;
  if (status !== undefined) {
    samples.set(sizeLimit, status.limitBytes);
    samples.set(protectedSize, status.keptBytes);
  }
  const oldestTimestamps = new Map<string, number>();
  const sizes = new Map<string, number>();
  for (const { topic, index, log, logStartOffset: startOffset } of partitions.all()) {
    const bytes = log.segments.size;
    sizes.set(topic, (sizes.get(topic) ?? 0) + bytes);
    const { shortening } = log;
    if (shortening) oldestTimestamps.set(topic, Math.max(oldestTimestamps.get(topic) ?? -1, Number(shortening.oldestTimestamp)));
    if (includesPartitions) {
      samples.set(logSize, bytes, topic, index);
      samples.set(logStartOffset, startOffset, topic, index);
      samples.set(logEndOffset, log.logEndOffset, topic, index);
      samples.set(segmentCount, log.segments.count, topic, index);
    }
    await scrape.scheduler.pause();
  }
  for (const [topic, bytes] of sizes) samples.set(topicSize, bytes, topic);
  for (const [topic, timestamp] of oldestTimestamps)
    samples.set(shortenedAge, timestamp < 0 ? Number.NaN : Math.max(0, clock.now() - timestamp) / 1000, topic);
}
