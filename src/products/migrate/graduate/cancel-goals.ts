import { goalRecords, type MetadataImage, readGoals } from '#metadata';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { pluralize } from '#text';
import { commandLine } from '#util';

/** Metadata records, and one notice for each change that they make. */
export interface GoalCancellation {
  readonly records: readonly MetadataRecord[];
  readonly notices: readonly string[];
}

/** Advice for the user on how to reach each kind of goal after the migration. */
const advice = {
  'Apache Kafka': {
    retire: (id: number) =>
      `To finish it, move its replicas with kafka-reassign-partitions.sh, and remove its vote, if it has one, with kafka-metadata-quorum.sh remove-controller. Then stop it, and run kafka-cluster.sh unregister --id ${id}.`,
    balance: 'To finish it, use kafka-reassign-partitions.sh.',
    replicate: () => 'To finish it, use kafka-reassign-partitions.sh.',
  },
  'kafka-lite-cluster': {
    retire: (id: number) => `To resume it, run ${commandLine`cluster retire ${id}`}.`,
    balance: 'To resume it, run kafka-lite-cluster cluster balance.',
    replicate: (topic: string, factor: number) => `To resume it, run ${commandLine`topic alter ${topic} --replication-factor=${factor}`}.`,
  },
} as const;

/**
 * Cancels the goals of a cluster that migrates to or from Apache Kafka. Apache Kafka ignores goals, so a stored goal could retire a broker
 * months later, after `adopt`. Replica moves that have already started continue, because they are ordinary reassignments. A retired broker
 * stays retired, unless it has registered again while the cluster ran on Apache Kafka.
 */
export function cancelGoals(image: MetadataImage, target: keyof typeof advice): GoalCancellation {
  const { retiring, retired, balance, replicationFactors } = readGoals(image);
  const how = advice[target];
  const moves = image.topics
    .all()
    .flatMap(({ partitions }) => partitions)
    .filter(({ addingReplicas, removingReplicas }) => addingReplicas.length + removingReplicas.length > 0).length;
  const notices = [
    ...retiring.map((id) => `Cancelled the retirement of broker ${id}. ${how.retire(id)}`),
    ...(balance ? [`Cancelled the balance. ${how.balance}`] : []),
    ...[...replicationFactors].flatMap(([id, factor]) => {
      const topic = image.topics.byId(id)?.name;
      return topic === undefined
        ? []
        : [`Cancelled the change of topic ${topic} to ${pluralize(factor, 'replica')}. ${how.replicate(topic, factor)}`];
    }),
  ];
  if (notices.length > 0 && moves > 0) notices.push(`${target} will finish ${pluralize(moves, 'running move')}, without the throttle.`);
  const records = goalRecords(image, {
    retiring: [],
    balance: false,
    replicationFactors: new Map(),
    retired: new Map([...retired].filter(([id]) => image.brokers.get(id) === undefined)),
  });
  return { records, notices };
}
