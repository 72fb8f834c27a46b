import { type DescribedPartition, describeSettings, describeTopics, listTopicNames } from '#admin';
import { addPartitions, type Cluster, createTopic, deleteTopic, readMetadata } from '#client';
import { KafkaError } from '#protocol';
import { CliError } from '../cli-error.ts';
import { print } from '../print.ts';
import { clusterOptions, connect } from './connect.ts';
import { parsePairs, type Tool, type ToolArguments, UnsupportedError } from './tool.ts';

/** Options that limit --describe to some partitions. */
const partitionFilters: Readonly<Record<string, (partition: DescribedPartition) => boolean>> = {
  'under-replicated-partitions': ({ replicas, isr }) => isr.length < replicas.length,
  'unavailable-partitions': ({ leader }) => leader === -1,
};

/** `kafka-topics`. */
export const topicsTool: Tool = {
  options: `${clusterOptions} zookeeper= list create describe alter delete topic= partitions= replication-factor= config= if-exists if-not-exists exclude-internal ${Object.keys(partitionFilters).join(' ')}`,
  async run(args) {
    const action = args.action({ list, create, describe, alter, delete: remove });
    // Reject --config, as Kafka does. Ignoring it would hide that the setting has not changed.
    if (action !== create && args.has('config')) throw new UnsupportedError('--config without --create');
    return connect(args, (cluster) =>
      action(cluster, args).catch((error: unknown) => {
        // Print the error on stdout with Kafka's wording, because scripts search for it, above all for "already exists".
        if (error instanceof KafkaError) print(`Error while executing topic command : ${error.message}\n`);
        throw error;
      }),
    );
  },
};

async function list(cluster: Cluster, args: ToolArguments): Promise<void> {
  print(`${(await findMatches(cluster, args)).join('\n')}\n`);
}

async function create(cluster: Cluster, args: ToolArguments): Promise<void> {
  const name = args.require('topic');
  const settings = parsePairs(args.all('config'));
  try {
    await createTopic(cluster, {
      name,
      partitions: args.count('partitions'),
      replicationFactor: args.count('replication-factor'),
      settings,
    });
    print(`Created topic ${name}.\n`);
  } catch (error) {
    if (!(error instanceof KafkaError && error.errorName === 'TOPIC_ALREADY_EXISTS')) throw error;
    if (!args.has('if-not-exists')) throw new KafkaError(error.errorName, `Topic '${name}' already exists.`);
  }
}

async function describe(cluster: Cluster, args: ToolArguments): Promise<void> {
  const names = await requireMatches(cluster, args, args.get('topic'));
  if (names.length === 0) return;
  const filters = Object.entries(partitionFilters).flatMap(([option, filter]) => (args.has(option) ? [filter] : []));
  for (const { name, id, partitions } of await describeTopics(cluster, names)) {
    if (filters.length === 0) {
      const settings = (await describeSettings(cluster, { kind: 'topic', name })).filter(({ source }) => source !== 'default');
      const configs = settings.map((setting) => `${setting.name}=${setting.value}`);
      const counts = `PartitionCount: ${partitions.length}\tReplicationFactor: ${partitions[0]?.replicas.length}`;
      print(`Topic: ${name}\tTopicId: ${id}\t${counts}\tConfigs: ${configs}\n`);
    }
    const shown = partitions.filter((partition) => filters.length === 0 || filters.some((filter) => filter(partition)));
    for (const { partition, leader, replicas, isr, elr, lastKnownElr } of shown) {
      const brokers = `Leader: ${leader === -1 ? 'none' : leader}\tReplicas: ${replicas}\tIsr: ${isr}`;
      print(`\tTopic: ${name}\tPartition: ${partition}\t${brokers}\tElr: ${elr ?? 'N/A'}\tLastKnownElr: ${lastKnownElr ?? 'N/A'}\n`);
    }
  }
}

async function alter(cluster: Cluster, args: ToolArguments): Promise<void> {
  args.require('partitions');
  for (const name of await requireMatches(cluster, args, args.require('topic')))
    await addPartitions(cluster, name, args.count('partitions')!);
}

async function remove(cluster: Cluster, args: ToolArguments): Promise<void> {
  for (const name of await requireMatches(cluster, args, args.require('topic'))) await deleteTopic(cluster, name);
}

/** Finds the topics that --topic selects. As in Kafka, it is a regular expression, in which a comma means "or". */
async function findMatches(cluster: Cluster, args: ToolArguments): Promise<string[]> {
  const pattern = compilePattern(args.get('topic') ?? '.*');
  const names = (await listTopicNames(cluster)).filter((name) => pattern.test(name));
  if (!args.has('exclude-internal')) return names;
  const { topics } = await readMetadata(cluster, names);
  return names.filter((name) => !topics.get(name)?.isInternal);
}

/** Like {@link findMatches}. @throws KafkaError if `topic` matches nothing, and --if-exists is missing */
async function requireMatches(cluster: Cluster, args: ToolArguments, topic: string | undefined): Promise<string[]> {
  const names = await findMatches(cluster, args);
  if (names.length > 0 || topic === undefined || args.has('if-exists')) return names;
  throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `Topic '${topic}' does not exist as expected`);
}

function compilePattern(text: string): RegExp {
  const source = text.replaceAll(',', '|').replace(/ |^["']+|["']+$/g, '');
  try {
    return new RegExp(`^(?:${source})$`);
  } catch (error) {
    throw new CliError(`--topic ${text} is not a valid regular expression.`, undefined, { cause: error });
  }
}
