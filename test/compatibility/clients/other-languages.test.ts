import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { KafkaClient } from '../../support/kafka-client.ts';
import { runSuccessfully } from '../../support/processes.ts';
import { type ClusterUnderTest, startClusterUnderTest } from './cluster-under-test.ts';
import { thirdParty } from './installed.ts';
import { goProgram, onlyInstalled, pythonProgram } from './programs.ts';

/** Each client writes to all partitions of a topic on three brokers and reads its records back. */
const partitions = 3;
const count = 500;
const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];

const programs = onlyInstalled([
  pythonProgram('aiokafka', 'aiokafka_client.py'),
  pythonProgram('confluent-kafka', 'confluent_client.py'),
  goProgram('franz-go', 'franz'),
  goProgram('sarama', 'sarama'),
]);

describe('writing and reading with clients in other languages', () => {
  let cluster: ClusterUnderTest;
  let reader: KafkaClient;
  beforeAll(async () => {
    cluster = await startClusterUnderTest();
    reader = new KafkaClient(cluster.bootstrap);
  });
  afterAll(async () => {
    reader?.close();
    await cluster?.stop();
  });

  /** Checks that the records are compressed. Some clients silently skip compression if the broker does not seem to support it. */
  async function expectCompressed(topic: string, codec: string): Promise<void> {
    for (let partition = 0; partition < partitions; partition++) {
      const batches = await reader.fetchBatches(topic, partition, 0n);
      expect(batches.length).toBeGreaterThan(0);
      for (const { compression } of batches) expect(compression).toBe(codec);
    }
  }

  for (const { client, command, before } of programs) {
    test.each(codecs)(
      `${client} writes to each partition with compression.type=%s and reads the records back`,
      {
        timeout: 90_000,
      },
      async (codec) => {
        const topic = await cluster.createTopic(`${client}-${codec}`, partitions);

        const printed = await runSuccessfully(command, [...before, cluster.bootstrap, topic, String(partitions), codec, String(count)]);

        expect(printed.trim()).toBe(`ok ${codec} ${partitions * count}`);
        await expectCompressed(topic, codec);
      },
    );
  }

  test.runIf(thirdParty.kcat !== undefined).each(codecs)(
    'kcat writes lines with compression.type=%s and reads the same lines back',
    async (codec) => {
      const topic = await cluster.createTopic(`kcat-${codec}`, partitions);
      // kcat sends a batch uncompressed if compression would enlarge it. So even a single line must compress well.
      const lines = Array.from({ length: 2000 }, (_, i) => `line ${i} with ümläuts and ${'x'.repeat(200 + (i % 100))}\n`).join('');

      for (let partition = 0; partition < partitions; partition++) {
        const kcatArgs = ['-b', cluster.bootstrap, '-t', topic, '-p', String(partition)];
        await runSuccessfully('kcat', ['-P', ...kcatArgs, '-z', codec], { input: lines });

        const read = await runSuccessfully('kcat', ['-C', ...kcatArgs, '-e', '-q', '-o', 'beginning']);

        expect(read).toBe(lines);
      }
      await expectCompressed(topic, codec);
    },
  );
});
