import {
  anyRule,
  atLeast,
  between,
  defineConfig,
  indexByName,
  listOfWords,
  matchingPattern,
  maxLong,
  oneOf,
  onlyDefault,
  type ValuesOf,
} from './definition.ts';
import { schemaDefinitions } from './schema-configs.ts';

/** The smallest segment.bytes of any topic, as in Apache Kafka. */
export const minSegmentBytes = 1_048_576;

/** The topic config that reserves a topic for `restore --topic`. */
export const restoreInProgress = 'restore.in.progress';

const hiddenIfUnset = [
  ...schemaDefinitions,
  defineConfig(
    restoreInProgress,
    'string',
    '',
    'Names the source of an unfinished `restore --topic`, which sets and removes it. While it is set, producers wait, and retention and compaction pause.',
    { privateTo: 'admin' },
  ),
];

/** Apache Kafka has none of these configs, so DescribeConfigs returns them only while they are set. */
export const topicConfigsHiddenIfUnset = indexByName(hiddenIfUnset);

const hour = 3_600_000;
const minuteMs = 60_000;
const throttledReplicasRule = anyRule(
  matchingPattern(/^(\*)$/, '* for all replicas'),
  matchingPattern(/^\d+:\d+$/, 'a list of partition:broker'),
);
const noEffectNote = 'No effect: the backup uploads all records within bucket.upload.interval.ms.';

const definitions = [
  defineConfig(
    'cleanup.policy',
    'list',
    'delete',
    'delete removes old segments according to retention.ms and retention.bytes. compact keeps the latest record of each key, and rejects records without a key. With both, retention also applies to compacted records.',
    { rule: listOfWords('delete', 'compact'), synonyms: ['log.cleanup.policy'] },
  ),
  defineConfig(
    'compression.gzip.level',
    'int',
    -1,
    'Compression level when the broker recompresses batches because of compression.type=gzip. -1 is the default level.',
    {
      rule: anyRule(between(1, 9), onlyDefault(-1, 'the default level')),
      synonyms: ['compression.gzip.level'],
    },
  ),
  defineConfig(
    'compression.lz4.level',
    'int',
    9,
    'Compression level for compression.type=lz4. No effect: the encoder has only one level.',
    {
      rule: between(1, 17),
      effect: 'inert',
      synonyms: ['compression.lz4.level'],
    },
  ),
  defineConfig(
    'compression.type',
    'string',
    'producer',
    'Compression of stored batches. producer keeps the compression of the producer. With any other value the broker recompresses batches that have a different compression.',
    {
      rule: oneOf('uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer'),
      synonyms: ['compression.type'],
    },
  ),
  defineConfig(
    'compression.zstd.level',
    'int',
    3,
    'Compression level when the broker recompresses batches because of compression.type=zstd.',
    {
      rule: between(-131072, 22),
      synonyms: ['compression.zstd.level'],
    },
  ),
  defineConfig(
    'delete.retention.ms',
    'long',
    86_400_000,
    'How long tombstones are retained in a compacted topic, in milliseconds. A consumer that reads the topic from the start must reach the end within this time to see all deletions.',
    {
      rule: atLeast(0),
      synonyms: ['log.cleaner.delete.retention.ms'],
    },
  ),
  defineConfig(
    'errors.deadletterqueue.group.enable',
    'boolean',
    false,
    'Whether share groups may use the topic as their dead-letter topic.',
  ),
  defineConfig(
    'file.delete.delay.ms',
    'long',
    60_000,
    'Delay before the files of a deleted segment are removed from disk, in milliseconds. The delay ends early if the disk needs the space.',
    {
      rule: atLeast(0),
      synonyms: ['log.segment.delete.delay.ms'],
    },
  ),
  defineConfig(
    'flush.messages',
    'long',
    maxLong,
    'Number of records after which the log is fsynced. Not needed with flush.mode=fsync, which fsyncs before every acknowledgement. With flush.mode=os only the default is accepted.',
    {
      rule: atLeast(1),
      effect: 'inert',
      synonyms: ['log.flush.interval.messages'],
    },
  ),
  defineConfig(
    'flush.mode',
    'string',
    'fsync',
    'fsync: records are acknowledged when they are on disk; concurrent writes share an fsync. os: records are acknowledged when they are in the page cache, as in Apache Kafka, so a power failure can lose acknowledged records.',
    {
      rule: oneOf('fsync', 'os'),
      synonyms: ['log.flush.mode'],
    },
  ),
  defineConfig(
    'flush.ms',
    'long',
    maxLong,
    'Interval after which the log is fsynced, in milliseconds. Not needed with flush.mode=fsync, which fsyncs before every acknowledgement. With flush.mode=os only the default is accepted.',
    {
      rule: atLeast(0),
      effect: 'inert',
      synonyms: ['log.flush.interval.ms', 'log.flush.scheduler.interval.ms'],
    },
  ),
  defineConfig(
    'follower.replication.throttled.replicas',
    'list',
    '',
    'List of partition:broker pairs, or * for all. follower.replication.throttled.rate applies to these replicas as followers, while they are not in sync.',
    { rule: throttledReplicasRule },
  ),
  defineConfig('index.interval.bytes', 'int', 4096, 'Approximate number of bytes between two entries of the offset index.', {
    rule: atLeast(0),
    synonyms: ['log.index.interval.bytes'],
  }),
  defineConfig(
    'leader.replication.throttled.replicas',
    'list',
    '',
    'List of partition:broker pairs, or * for all. leader.replication.throttled.rate applies to these replicas as leaders, for followers that are not in sync.',
    { rule: throttledReplicasRule },
  ),
  defineConfig(
    'local.retention.bytes',
    'long',
    -2,
    'With remote.storage.enable: size of a partition on each disk above which uploaded segments are deleted from it; -2 means retention.bytes.',
    {
      rule: atLeast(-2),
      synonyms: ['log.local.retention.bytes'],
    },
  ),
  defineConfig(
    'local.retention.ms',
    'long',
    -2,
    'With remote.storage.enable: how long uploaded segments stay on the disks, in milliseconds; -2 means retention.ms.',
    {
      rule: atLeast(-2),
      synonyms: ['log.local.retention.ms'],
    },
  ),
  defineConfig(
    'max.compaction.lag.ms',
    'long',
    maxLong,
    'Maximum time before a record becomes eligible for compaction, in milliseconds, regardless of min.cleanable.dirty.ratio. Segments are also rolled after this time.',
    {
      rule: atLeast(1),
      synonyms: ['log.cleaner.max.compaction.lag.ms'],
    },
  ),
  defineConfig('max.decompressed.message.bytes', 'int', 2_147_483_639, 'Maximum decompressed size of a record in a compressed batch.', {
    rule: between(1, 2_147_483_639),
    synonyms: ['max.decompressed.message.bytes'],
  }),
  defineConfig('max.message.bytes', 'int', 1_048_588, 'Maximum size of a record batch, after compression by the producer.', {
    rule: atLeast(0),
    synonyms: ['message.max.bytes'],
  }),
  defineConfig(
    'message.timestamp.after.max.ms',
    'long',
    hour,
    "Maximum time by which a record's timestamp may be ahead of the broker's clock, in milliseconds. Ignored with LogAppendTime.",
    {
      rule: atLeast(0),
      synonyms: ['log.message.timestamp.after.max.ms'],
    },
  ),
  defineConfig(
    'message.timestamp.before.max.ms',
    'long',
    maxLong,
    "Maximum time by which a record's timestamp may be behind the broker's clock, in milliseconds. Ignored with LogAppendTime.",
    {
      rule: atLeast(0),
      synonyms: ['log.message.timestamp.before.max.ms'],
    },
  ),
  defineConfig(
    'message.timestamp.type',
    'string',
    'CreateTime',
    "CreateTime: records keep the timestamp of the producer. LogAppendTime: records get the time of the broker's clock.",
    {
      rule: oneOf('CreateTime', 'LogAppendTime'),
      synonyms: ['log.message.timestamp.type'],
    },
  ),
  defineConfig('min.cleanable.dirty.ratio', 'double', 0.5, 'Minimum share of uncompacted bytes in a log before it is compacted.', {
    rule: between(0, 1),
    synonyms: ['log.cleaner.min.cleanable.ratio'],
  }),
  defineConfig('min.compaction.lag.ms', 'long', 0, 'Minimum time before a record can be compacted, in milliseconds.', {
    rule: atLeast(0),
    synonyms: ['log.cleaner.min.compaction.lag.ms'],
  }),
  defineConfig(
    'min.insync.replicas',
    'int',
    1,
    'Minimum size of the ISR for writes with acks=all or acks=1, and for committing records. Default: 2 for topics with three or more replicas, else 1. Must not exceed the replication factor.',
    {
      rule: atLeast(1),
      synonyms: ['min.insync.replicas'],
    },
  ),
  defineConfig(
    'preallocate',
    'boolean',
    false,
    'Whether segment files are created with their full size. No effect: files always grow as they are written.',
    {
      effect: 'inert',
      synonyms: ['log.preallocate'],
    },
  ),
  defineConfig('remote.copy.lag.bytes', 'long', -1, `Maximum size of data that is not yet copied to remote storage. ${noEffectNote}`, {
    rule: atLeast(-1),
    effect: 'inert',
  }),
  defineConfig('remote.copy.lag.ms', 'long', 0, `Delay before a segment is copied to remote storage, in milliseconds. ${noEffectNote}`, {
    rule: atLeast(-1),
    effect: 'inert',
  }),
  defineConfig(
    'remote.log.copy.disable',
    'boolean',
    false,
    'Keeps new records of a tiered topic on the disks for its whole retention. The tiered records stay readable, and the backup continues.',
  ),
  defineConfig(
    'remote.log.delete.on.disable',
    'boolean',
    false,
    'Allows setting remote.storage.enable to false, which deletes the records that are only in the bucket.',
  ),
  defineConfig(
    'remote.storage.enable',
    'boolean',
    false,
    'Enables tiered storage: old records stay only in the bucket, and consumers read them from there. Needs --bucket.',
  ),
  defineConfig(
    'retention.bytes',
    'long',
    -1,
    'Size to which a partition is shortened by deleting its oldest records; -1 means no limit. The partition keeps at least this much. Applies if cleanup.policy includes delete.',
    {
      synonyms: ['log.retention.bytes'],
    },
  ),
  defineConfig(
    'retention.ms',
    'long',
    604_800_000,
    'How long records are retained before their segment is deleted, in milliseconds; -1 means no limit. Applies if cleanup.policy includes delete.',
    {
      rule: atLeast(-1),
      synonyms: [
        'log.retention.ms',
        { broker: 'log.retention.minutes', factor: minuteMs },
        { broker: 'log.retention.hours', factor: hour },
      ],
    },
  ),
  defineConfig(
    'segment.bytes',
    'int',
    1_073_741_824,
    'Maximum size of a segment before a new one is rolled. At least 1 MiB. Segments are smaller on a small disk, and in a partition with a size limit.',
    {
      rule: atLeast(minSegmentBytes),
      synonyms: ['log.segment.bytes'],
    },
  ),
  defineConfig(
    'segment.index.bytes',
    'int',
    10_485_760,
    'Maximum size of the offset index of a segment. A new segment is rolled when the index is full.',
    {
      rule: atLeast(4),
      synonyms: ['log.index.size.max.bytes'],
    },
  ),
  defineConfig(
    'segment.jitter.ms',
    'long',
    0,
    'Maximum random time subtracted from segment.ms, so that not all partitions roll segments at once.',
    {
      rule: atLeast(0),
      synonyms: ['log.roll.jitter.ms', { broker: 'log.roll.jitter.hours', factor: hour }],
    },
  ),
  defineConfig(
    'segment.ms',
    'long',
    604_800_000,
    'Time after which a new segment is rolled even if the current one is not full, in milliseconds, so that retention can delete old records.',
    {
      rule: atLeast(1),
      synonyms: ['log.roll.ms', { broker: 'log.roll.hours', factor: hour }],
    },
  ),
  defineConfig(
    'unclean.leader.election.enable',
    'boolean',
    false,
    'Whether an out-of-sync replica can be elected leader if no other is available. This can lose acknowledged records.',
    {
      synonyms: ['unclean.leader.election.enable'],
    },
  ),
  ...hiddenIfUnset,
];

/**
 * All topic configs: those of Kafka 4.4 with Kafka's types and defaults, plus `flush.mode` and the configs of the schema registry. Configs
 * that are marked `inert` are stored, but have no effect.
 */
export const topicConfigs = indexByName(definitions);

/** The type of each topic config, by name. */
export type TopicValues = ValuesOf<typeof definitions>;

/** The broker configs that set the default of a topic config. */
export type TopicDefaultName = (typeof definitions)[number]['synonyms'][number]['broker'];
