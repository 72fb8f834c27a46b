import { parseArgs } from 'node:util';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { thirdParty } from '../test/compatibility/clients/installed.ts';
import { type BenchmarkedCluster, formatMemoryPerBroker, newClient, startApacheKafka, startLiteCluster } from './benchmarked-clusters.ts';
import { GroupLoad, retryUntilSuccess } from './group-load.ts';
import { readProcessUsage } from './usage.ts';

const usage = `npm run benchmark groups -- [--groups 1000] [--members 3] [--rate 10000] [--seconds 20] [--rounds 2] [--ours-only]
Measures classic groups on one broker, for this broker and for Apache Kafka, alternating. Each member has its own connection and sends
heartbeats. OffsetCommit requests are sent at a fixed rate, without waiting for responses. Needs npm run test:install.`;

const { values } = parseArgs({
  options: {
    groups: { type: 'string' },
    members: { type: 'string' },
    rate: { type: 'string' },
    seconds: { type: 'string' },
    rounds: { type: 'string' },
    'ours-only': { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
if (values.help || (thirdParty.kafkaTools === undefined && !values['ours-only'])) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
const groups = Number(values.groups ?? 1000);
const members = Number(values.members ?? 3);
const rate = Number(values.rate ?? 10_000);
const seconds = Number(values.seconds ?? 20);
const rounds = Number(values.rounds ?? 2);
const topic = 'read-by-all';

for (let round = 1; round <= rounds; round++)
  for (const start of values['ours-only'] ? [startLiteCluster] : [startLiteCluster, startApacheKafka]) {
    const cluster = await start(1);
    try {
      await measureCluster(cluster, round);
    } finally {
      await cluster.stop();
    }
  }
process.exit(0);

async function measureCluster(cluster: BenchmarkedCluster, round: number): Promise<void> {
  const [host, port] = cluster.bootstrap.split(':') as [string, string];
  const place = { host, port: Number(port) };
  const client = newClient();
  const created = { name: topic, numPartitions: members, replicationFactor: 1, assignments: [], configs: [] };
  await retryUntilSuccess(async () => {
    const { errorCode } = (await client.send(place, createTopics, { topics: [created], timeoutMs: 10_000 })).topics[0]!;
    return errorCode === 'TOPIC_ALREADY_EXISTS' ? 'NONE' : errorCode;
  });
  client.close();
  const idle = formatMemoryPerBroker(cluster);
  const load = new GroupLoad(place, topic);
  const formedMs = await load.createGroups(groups, members);
  const formed = formatMemoryPerBroker(cluster);
  await load.commit(rate, 3); // warm up, so that the JVM has compiled the code before the measurement
  const before = readProcessUsage(cluster.pids).cpuSeconds;
  const figures = await load.commit(rate, seconds);
  const cpu = (readProcessUsage(cluster.pids).cpuSeconds - before) / (figures.count / 10_000);
  load.close();
  console.log(`${cluster.name}, round ${round}: ${groups} groups of ${members} formed in ${(formedMs / 1000).toFixed(1)} s`);
  console.log(
    `  commits: ${figures.perSecond.toFixed(0)} of ${rate}/s acknowledged; p50 ${figures.p50Ms.toFixed(1)} ms, p99 ${figures.p99Ms.toFixed(1)} ms, max ${figures.maxMs.toFixed(0)} ms; CPU ${cpu.toFixed(2)} s per 10,000`,
  );
  console.log(`  resident: ${idle} MB idle, ${formed} MB with the groups, ${formatMemoryPerBroker(cluster)} MB after the commits`);
  for (const [name, count] of figures.errors) console.log(`  ${count} failed: ${name}`);
}
