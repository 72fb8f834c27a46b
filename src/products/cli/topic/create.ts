import { createTopics } from '#protocol/apis/create-topics.ts';
import { pluralize } from '#text';
import type { AdminFlags } from '../common/admin-flags.ts';
import { kafkaErrorAsCliError } from '../common/kafka-failure.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { parseIntegerFlag } from '../integer-flag.ts';
import { print } from '../print.ts';
import { parseSettingArgument } from '../setting-argument.ts';
import { maxPartitionCount, parseReplicationFactor } from './count-flag.ts';

export interface TopicCreateFlags extends AdminFlags {
  partitions?: string;
  replicationFactor?: string;
  config?: string[];
  ifNotExists?: boolean;
}

const createTimeoutMs = 25_000;
/** In CreateTopics, -1 selects the broker settings num.partitions and default.replication.factor. */
const clusterDefault = -1;

/** `topic create`: creates a topic and waits until it can be used. */
export async function topicCreate(name: string, flags: TopicCreateFlags): Promise<ExitCode> {
  const numPartitions =
    flags.partitions === undefined ? clusterDefault : parseIntegerFlag('--partitions', flags.partitions, 1, maxPartitionCount);
  const replicationFactor = parseReplicationFactor(flags.replicationFactor) ?? clusterDefault;
  const configs = (flags.config ?? [])
    .map((flag) => parseSettingArgument(flag, 'retention.ms=7d', '--config'))
    .map(([name, value]) => ({ name, value }));
  await withCluster(flags, async (cluster) => {
    const topics = [{ name, numPartitions, replicationFactor, assignments: [], configs }];
    const response = await cluster.send('controller', createTopics, { topics, timeoutMs: createTimeoutMs });
    const result = response.topics[0];
    if (flags.ifNotExists && result?.errorCode === 'TOPIC_ALREADY_EXISTS') {
      print(flags.json ? `${JSON.stringify({ name, created: false })}\n` : `${name} already exists.\n`);
      return;
    }
    if (result === undefined || result.errorCode !== 'NONE')
      throw kafkaErrorAsCliError(name, result?.errorCode ?? 'UNKNOWN_SERVER_ERROR', result?.errorMessage);
    const created = { name, id: result.topicId, partitions: result.numPartitions, replicationFactor: result.replicationFactor };
    // CreateTopics before version 5 does not return the numbers of partitions and replicas.
    const counts =
      created.partitions < 0
        ? ''
        : ` with ${pluralize(created.partitions, 'partition')} and ${pluralize(created.replicationFactor, 'replica')} each`;
    print(flags.json ? `${JSON.stringify(created)}\n` : `Created ${name}${counts}.\n`);
  });
  return exitCodes.ok;
}
