import { atLeast, defineConfig } from './definition.ts';

/** The config in which the controller stores the `Ownership` of the bucket. */
export const bucketOwnershipConfig = 'bucket.ownership';

/** The settings of the backup to a bucket. Apache Kafka has none of them. */
export const bucketConfigs = [
  defineConfig(
    'bucket.upload.interval.ms',
    'int',
    5000,
    'Time between two restore points. A lost cluster loses about this much of its newest records. Each point needs two PUT requests.',
    { rule: atLeast(50), dynamic: true },
  ),
  defineConfig(
    'bucket.idle.interval.ms',
    'int',
    60_000,
    'Time between two restore points while nothing changes. They show that the cluster still owns the bucket.',
    { rule: atLeast(50), dynamic: true },
  ),
  defineConfig(
    'bucket.stale.after.ms',
    'int',
    60_000,
    'The backup is stale if a restore point is overdue by this time. Warnings, alerts and `backup status` then report it.',
    { rule: atLeast(300), dynamic: true },
  ),
  defineConfig(
    'bucket.retention.ms',
    'long',
    7 * 24 * 60 * 60 * 1000,
    'How long restore points, and so deleted topics and records, stay in the bucket. The latest point never expires.',
    { rule: atLeast(1000), dynamic: true },
  ),
  defineConfig(
    'bucket.shutdown.timeout.ms',
    'int',
    20_000,
    'How long a stopping broker waits for the upload of its last records. If some are missing afterwards, it exits with an error.',
    { rule: atLeast(0), dynamic: true },
  ),
  defineConfig(
    bucketOwnershipConfig,
    'string',
    '',
    'The id of the prefix that this cluster owns, and its last writers. The controller sets this config.',
    { dynamic: true, privateTo: 'controller' },
  ),
  defineConfig(
    'bucket.take.over',
    'string',
    '',
    'Lets this cluster continue the backup of another one, if that has stopped writing. `restore` sets it. Otherwise, `backup status` shows the value to set.',
    { dynamic: true },
  ),
];

/** The broker settings of tiered storage that have an effect here. */
export const tieredStorageConfigs = [
  defineConfig(
    'remote.log.storage.system.enable',
    'boolean',
    false,
    'Whether topics may set remote.storage.enable. With --bucket, the default is true. Without it, the value is always false.',
  ),
  defineConfig(
    'remote.log.manager.task.interval.ms',
    'long',
    30_000,
    'How often the controller applies retention.ms and retention.bytes to tiered partitions.',
    { rule: atLeast(1) },
  ),
  defineConfig(
    'remote.fetch.max.wait.ms',
    'int',
    500,
    'How long a fetch without records waits for the bucket, in place of its own wait time. The download continues for the next fetch.',
    { rule: atLeast(1), dynamic: true },
  ),
  defineConfig(
    'remote.list.offsets.request.timeout.ms',
    'long',
    30_000,
    'How long a search by timestamp in a tiered partition may take, unless the request has its own timeout.',
    { rule: atLeast(1), dynamic: true },
  ),
];
