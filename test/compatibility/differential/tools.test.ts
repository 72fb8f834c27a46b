import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { thirdParty } from '../clients/installed.ts';
import { KafkaTools } from '../clients/kafka-tools.ts';
import { BrokerPair } from './brokers.ts';
import { type ToolCommand, toolCommands } from './tool-commands.ts';

describe.runIf(thirdParty.kafkaTools !== undefined)("exit codes of Kafka's tools on our broker and on Apache Kafka", () => {
  let both: BrokerPair;
  let tools: KafkaTools;
  beforeAll(async () => {
    both = await BrokerPair.start();
    tools = new KafkaTools();
  }, 600_000);
  afterAll(async () => {
    tools?.stop();
    await both?.stop();
  });

  async function exitCode([tool, line]: ToolCommand, port: number): Promise<number> {
    const { code } = await tools.run(tool, ['--bootstrap-server', `localhost:${port}`, ...line.split(' ')]);
    return code;
  }

  test('every command has the same exit code on both brokers', async () => {
    const different: string[] = [];
    for (const command of toolCommands) {
      const [ours, kafka] = [await exitCode(command, both.ports.ours), await exitCode(command, both.ports.kafka)];
      if (ours !== kafka) different.push(`${command.join(' ')}: ${ours} / ${kafka}`);
    }

    expect(different).toEqual([]);
  }, 300_000);
});
