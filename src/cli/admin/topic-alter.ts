import { createPartitions } from '#protocol/apis/create-partitions.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { kafkaErrorAsCliError } from '../common/kafka-failure.ts';
import { requireTopic } from '../common/require-topic.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print } from '../print.ts';
import { maxPartitionCount, parseCountFlag } from './count-flag.ts';

export interface TopicAlterFlags extends AdminFlags {
  partitions: string;
}

const alterTimeoutMs = 25_000;

/** `topic alter`: increases the number of partitions of a topic. */
export async function topicAlter(name: string, flags: TopicAlterFlags): Promise<ExitCode> {
  const count = parseCountFlag('--partitions', flags.partitions, maxPartitionCount);
  await withCluster(flags, async (cluster) => {
    const before = (await requireTopic(cluster, name)).partitions.length;
    const request = { topics: [{ name, count, assignments: null }], timeoutMs: alterTimeoutMs, validateOnly: false };
    const result = (await cluster.send('controller', createPartitions, request)).results[0];
    if (result?.errorCode !== 'NONE') throw kafkaErrorAsCliError(name, result?.errorCode ?? 'UNKNOWN_SERVER_ERROR', result?.errorMessage);
    print(flags.json ? `${JSON.stringify({ name, partitions: count })}\n` : `${name} has ${count} partitions now (before: ${before}).\n`);
  });
  return exitCodes.ok;
}
