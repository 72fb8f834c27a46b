import { type Cluster, maxSinceFetchMs } from '#client';
import { adviseOnDisk, judgeCluster, judgeLayout, mergeProblems, type Problem } from '#metadata';
import { KafkaError } from '#protocol';
import { describeHealth } from '#protocol/extensions/describe-health.ts';
import { type DirectoryStatus, type InspectedCluster, inspectCluster } from './inspect-cluster.ts';

/** A volume is almost full if its free space is below both limits. Our brokers use the same limits. */
const lowSpaceShare = 0.15;
const lowSpaceBytes = 4 * 1024 ** 3;

/** The health report of a cluster. The fields are documented in the DescribeHealth API. */
export interface Health {
  readonly controllerId: number | null;
  readonly hasNames: boolean;
  readonly problems: readonly Problem[];
}

/**
 * Asks a broker for the health report. If the broker lacks our private APIs, as Apache Kafka does, this function computes the report with
 * the same rules.
 */
export async function readHealth(cluster: Cluster): Promise<Health> {
  return (await requestHealth(cluster)) ?? judgeFromOutside(await inspectCluster(cluster));
}

/** @returns undefined if the broker does not have DescribeHealth @throws KafkaError, NetworkError */
export async function requestHealth(cluster: Cluster): Promise<Health | undefined> {
  try {
    const { errorCode, controllerId, hasNames, problems } = await cluster.send('anyone', describeHealth, {});
    if (errorCode !== 'NONE') throw new KafkaError(errorCode);
    return {
      controllerId: controllerId < 0 ? null : controllerId,
      hasNames,
      problems: problems.map(({ kind, text, advice, broker, group }) => {
        return {
          kind: kind as Problem['kind'],
          text,
          advice: advice ?? undefined,
          broker: broker < 0 ? undefined : broker,
          group: group ?? undefined,
        };
      }),
    };
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION') return undefined;
    throw error;
  }
}

/** Computes the health report from Kafka's standard APIs. These APIs report nothing about damaged logs, backups and slow disks. */
export function judgeFromOutside({
  brokers,
  controller,
  mayDescribe,
  voters,
  directories,
  partitions,
  layout,
  lacksGoals,
}: InspectedCluster): Health {
  const isFenced = (id: number) => brokers.some((broker) => broker.id === id && broker.isFenced);
  const down = voters?.filter(({ id, sinceFetchMs = 0 }) => sinceFetchMs > maxSinceFetchMs || isFenced(id)).map(({ id }) => id) ?? [];
  const lacksController = mayDescribe && controller < 0;
  const ofCluster = judgeCluster({
    brokers: brokers.map(({ id, isFenced, reason }) => ({
      id,
      // Mark an unreachable broker as `silent` only if there is no controller. A controller would have fenced the broker if it were really
      // down.
      state: isFenced ? 'fenced' : reason !== undefined && lacksController ? 'silent' : 'running',
      isCordoned: directories.some(({ broker, isCordoned }) => broker === id && isCordoned),
      hasSlowDisk: false,
    })),
    noController: lacksController ? 'the cluster has no controller' : undefined,
    voters: voters && { count: voters.length, down },
    partitions,
    layout: layout === undefined ? [] : judgeLayout(layout),
    lacksGoals,
  });
  const problems = mergeProblems([directories.flatMap((directory) => judgeDirectory(directory, lacksGoals)), ofCluster]);
  return { controllerId: controller < 0 ? null : controller, hasNames: mayDescribe, problems };
}

function judgeDirectory(
  { broker, path, isOffline, isCordoned, freeBytes, totalBytes = 0 }: DirectoryStatus,
  isApacheKafka: boolean,
): Problem[] {
  const isLow = freeBytes !== undefined && freeBytes < Math.min(totalBytes * lowSpaceShare, lowSpaceBytes);
  if (!isOffline && (isCordoned || !isLow)) return [];
  const kind = isOffline ? 'disk-unwritable' : 'disk-almost-full';
  const text = `on broker ${broker}, ${path} is ${isOffline ? 'offline' : 'almost full'}`;
  return [{ kind, broker, text, advice: adviseOnDisk(kind, isApacheKafka) }];
}
