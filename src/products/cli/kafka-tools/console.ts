import { type Cluster, lookUpTopic } from '#client';
import { backoffs, retry, type Timer } from '#platform';
import { KafkaError } from '#protocol';
import { metadata } from '#protocol/apis/metadata.ts';
import { parseBoolean } from '#text';
import { printNotice } from '../print.ts';
import { ByteSink, OutputClosedError } from '../records/byte-sink.ts';
import { consumeTopic } from '../records/consume-command.ts';
import { readConsumeFlags } from '../records/consume-flags.ts';
import { createOutput, type RecordOutput } from '../records/outputs.ts';
import { clusterFlagsOf, clusterOptions, connect } from './connect.ts';
import { parsePairs, type Tool, type ToolArguments, UnsupportedError } from './tool.ts';

/** The parts of a line of `kafka-console-consumer` in their order, each with the property that enables it. */
const printedParts = {
  'print.timestamp': 'CreateTime:%T',
  'print.partition': 'Partition:%p',
  'print.offset': 'Offset:%o',
  'print.key': '%k',
  'print.value': '%v',
};

/** `kafka-console-producer`. */
export const producerTool: Tool = {
  options: `${clusterOptions} broker-list= producer.config= topic= property= reader-property= sync`,
  async run(args) {
    const topic = args.require('topic');
    const properties = propertiesOf(args, ['parse.key', 'key.separator']);
    await connect(args, (cluster) => autoCreate(cluster, topic));
    const { bootstrapServer, commandConfig } = await clusterFlagsOf(args);
    return [
      'produce',
      '--no-encode',
      `--topic=${topic}`,
      `--bootstrap-server=${bootstrapServer}`,
      ...(commandConfig ? [`--command-config=${commandConfig}`] : []),
      ...(parseBoolean(properties['parse.key']) ? [`--key-separator=${properties['key.separator'] ?? '\t'}`] : []),
    ];
  },
};

/** `kafka-console-consumer`. */
export const consumerTool: Tool = {
  options: `${clusterOptions} consumer.config= topic= group= partition= offset= from-beginning max-messages= timeout-ms= isolation-level= property= formatter-property=`,
  async run(args) {
    const topic = args.require('topic');
    const [group, partition, offset, count] = ['group', 'partition', 'offset', 'max-messages'].map((option) => args.get(option));
    const flags = {
      format: formatOf(args),
      null: 'null',
      isolationLevel: args.get('isolation-level') ?? (group === undefined ? 'read_uncommitted' : 'read_committed'),
      ...(group !== undefined && { group }),
      ...(partition !== undefined && { partition }),
      ...(count !== undefined && { count }),
      ...(offset !== undefined && { offset: { earliest: 'beginning', latest: 'end' }[offset] ?? offset }),
    };
    const plan = readConsumeFlags(flags, { at: args.has('from-beginning') ? 'beginning' : 'end' });
    if (group !== undefined && !args.has('from-beginning')) printNotice('note: a group without committed offsets starts at the beginning.');
    const timeoutMs = args.count('timeout-ms');
    return connect(args, async (cluster) => {
      await autoCreate(cluster, topic);
      const idle = Promise.withResolvers<void>();
      let timer: Timer | undefined;
      const restartTimer = () => {
        timer?.cancel();
        if (timeoutMs !== undefined) timer = cluster.clock.after(timeoutMs, idle.resolve);
      };
      let printed = 0;
      const lines = createOutput(topic, plan);
      const write: RecordOutput['write'] = (...record) => {
        printed++;
        restartTimer();
        lines.write(...record);
      };
      try {
        const output = { ...lines, begin: restartTimer, write };
        await consumeTopic(cluster, topic, { ...plan, stopped: idle.promise }, output, new ByteSink(process.stdout));
      } catch (error) {
        if (!(error instanceof OutputClosedError)) throw error;
      } finally {
        timer?.cancel();
      }
      printNotice(`Processed a total of ${printed} messages`);
    });
  },
};

/** Translates the properties of Kafka's default formatter to a value of `consume --format`. */
function formatOf(args: ToolArguments): string {
  const properties: Record<string, string> = {
    'print.value': 'true',
    ...propertiesOf(args, [...Object.keys(printedParts), 'key.separator']),
  };
  const parts = Object.entries(printedParts).flatMap(([property, part]) => (parseBoolean(properties[property]) ? [part] : []));
  return `${parts.join((properties['key.separator'] ?? '\t').replace(/[%\\]/g, '$&$&'))}\\n`;
}

function propertiesOf(args: ToolArguments, supported: readonly string[]): Record<string, string> {
  const properties = parsePairs(args.all('property', 'reader-property', 'formatter-property'));
  const other = Object.keys(properties).find((name) => !supported.includes(name));
  if (other !== undefined) throw new UnsupportedError(`--property ${other}`);
  return properties;
}

/** Lets the brokers create a missing topic, as Kafka's clients do. Waits for it, because another container may be creating it. */
async function autoCreate(cluster: Cluster, name: string): Promise<void> {
  const isRetriable = (error: unknown) => error instanceof KafkaError && error.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
  await retry(cluster.clock, { backoff: backoffs.request, timeoutMs: cluster.retryTimeoutMs, isRetriable }, async () => {
    await cluster.send('anyone', metadata, { topics: [{ name }], allowAutoTopicCreation: true });
    if ((await lookUpTopic(cluster, name)) === undefined)
      throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${name} does not exist`);
  });
}
