import { defaultLogConfig, type Log, type LogConfig, type LogDirectory } from '#storage';

/** Name and id of the metadata topic, as in Kafka. */
export const metadataTopicName = '__cluster_metadata';
export const metadataTopicId = 'AAAAAAAAAAAAAAAAAAAAAQ';

/**
 * Settings of the metadata log. Every append is fsynced before it is acknowledged. Snapshots replace old segments, so there is no retention
 * by time or size.
 */
export const metadataLogConfig: LogConfig = {
  ...defaultLogConfig,
  segmentBytes: 64 * 1024 * 1024,
  retentionMs: -1,
  retentionBytes: -1,
  maxMessageBytes: 32 * 1024 * 1024,
  flush: 'fsync',
};

/**
 * Opens or creates the metadata log of a data directory.
 * @throws KafkaError if files of the log are corrupt. The files stay unchanged (R13).
 */
export async function openMetadataLog(logDirectory: LogDirectory): Promise<Log> {
  return (
    logDirectory.partition(metadataTopicName, 0) ??
    (await logDirectory.createPartition(metadataTopicName, 0, metadataTopicId, metadataLogConfig))
  );
}
