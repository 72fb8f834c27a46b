import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { buildRecordBatch, type Codec } from '#protocol';
import { checkFiles } from '../../campaigns/crash/check-files.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { runSuccessfully } from '../../support/processes.ts';
import { until } from '../../support/until.ts';
import { thirdParty } from './installed.ts';
import { KafkaTools } from './kafka-tools.ts';

const codecs: readonly Codec[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
const settings = [
  'log.segment.bytes=1048576',
  'metadata.log.max.record.bytes.between.snapshots=512',
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
].flatMap((setting) => ['--config', setting]);

describe.runIf(thirdParty.kafkaTools !== undefined)('reading the files of our brokers with kafka-dump-log', () => {
  let tools: KafkaTools;
  let cluster: BrokerProcesses;

  beforeAll(async () => {
    tools = new KafkaTools();
    cluster = await BrokerProcesses.start(3, { args: settings });
    await write(cluster);
    await writeSecurityMetadata(cluster, tools);
    for (const id of cluster.ids) await cluster.kill(id, 'SIGTERM');
  }, 180_000);
  afterAll(async () => {
    tools?.stop();
    await cluster?.stop();
  });

  test('kafka-dump-log accepts our logs, indexes, producer snapshots, metadata log and metadata snapshots', {
    timeout: 120_000,
  }, async () => {
    const seen = new Set<string>();
    for (const id of cluster.ids) {
      const { files, batches, problems } = await checkFiles(cluster.dataDirectoryOf(id), tools);
      expect(problems).toEqual([]);
      expect(batches).toBeGreaterThan(100);
      for (const ending of Object.keys(files)) seen.add(ending);
    }
    expect([...seen].sort()).toEqual(['.checkpoint', '.index', '.log', '.snapshot', '.timeindex']);
  });

  test('kafka-dump-log reports an error if a bit in one of our log files is flipped', { timeout: 60_000 }, async () => {
    const log = join(
      cluster.dataDirectoryOf(1),
      'written-0',
      readdirSync(join(cluster.dataDirectoryOf(1), 'written-0')).find((name) => name.endsWith('.log'))!,
    );
    const bytes = readFileSync(log);
    bytes[Math.floor(bytes.length / 2)]! ^= 4;
    writeFileSync(log, bytes);

    const { problems } = await checkFiles(cluster.dataDirectoryOf(1), tools);

    expect(problems.length).toBeGreaterThan(0);
    expect(problems.every((problem) => problem.startsWith(log) || problem.startsWith(log.replace('.log', '')))).toBe(true);
  });

  test("Kafka's metadata image gets the ACLs, SCRAM credentials and quotas from our metadata snapshots", { timeout: 60_000 }, async () => {
    const snapshot = metadataSnapshotsOf(cluster).at(-1)!;

    const program = join(import.meta.dirname, 'java', 'MetadataPaths.java');
    const output = await runSuccessfully('java', ['-XX:TieredStopAtLevel=1', '-cp', `${thirdParty.kafkaTools}/*`, program, snapshot]);

    const found = output.split('\n').filter((line) => /^\/image\/(acls|scram|clientQuotas)\/.*\/./.test(line));
    expect(found.toSorted()).toEqual([
      expect.stringMatching(/^\/image\/acls\/byId\/[\w-]{22}$/),
      '/image/clientQuotas/clientId(app)_user(alice)/producer_byte_rate',
      '/image/scram/SCRAM-SHA-256/alice',
    ]);
  });
});

/** Writes several segments to each partition, with all compression codecs. Half of the batches have a producer id. */
async function write(cluster: BrokerProcesses): Promise<void> {
  const client = new KafkaClient(cluster.bootstrap);
  expect(await client.createTopic('written', 3)).toBe('NONE');
  const { producerId } = await client.initProducerId();
  for (let partition = 0; partition < 3; partition++) {
    for (let i = 0; i < 150; i++) {
      const records = Array.from({ length: 10 }, (_, n) => ({
        key: `key ${n}`,
        value: `${i} of ${partition} `.repeat(1 + ((i * 7 + n) % 400)),
        headers: [{ key: 'n', value: String(n) }],
        timestamp: Date.now() - (i % 3) * 1000,
      }));
      const identity = i % 2 === 0 ? {} : { producerId, producerEpoch: 0, baseSequence: ((i - 1) / 2) * 10 };
      const batch = buildRecordBatch({ records, compression: codecs[i % 3 === 0 ? i % codecs.length : 0]!, ...identity });
      expect((await client.produce('written', partition, batch)).errorCode).toBe('NONE');
    }
  }
  client.close();
}

/** Creates an ACL, a SCRAM credential and a quota. The topics after them are large enough to cause metadata snapshots. */
async function writeSecurityMetadata(cluster: BrokerProcesses, tools: KafkaTools): Promise<void> {
  const run = (tool: 'acls' | 'configs', line: string) =>
    tools.succeed(tool, ['--bootstrap-server', cluster.bootstrap, ...line.split(' ')]);
  await run('acls', '--add --allow-principal User:alice --operation Read --topic written');
  await run('configs', '--alter --user alice --add-config SCRAM-SHA-256=[password=secret]');
  await run('configs', '--alter --user alice --client app --add-config producer_byte_rate=1000');
  const client = new KafkaClient(cluster.bootstrap);
  for (const name of ['a', 'b']) expect(await client.createTopic(name, 20)).toBe('NONE');
  client.close();
  // A broker writes its snapshot after the response, and the next one to appear may have begun before the quota.
  await until(() => {
    const snapshot = metadataSnapshotsOf(cluster).at(-1);
    return snapshot !== undefined && readFileSync(snapshot).includes('producer_byte_rate');
  });
}

/** Returns the sorted paths of the metadata snapshots of broker 1. */
function metadataSnapshotsOf(cluster: BrokerProcesses): string[] {
  const directory = join(cluster.dataDirectoryOf(1), '__cluster_metadata-0');
  return readdirSync(directory)
    .filter((name) => name.endsWith('.checkpoint'))
    .toSorted()
    .map((name) => join(directory, name));
}
