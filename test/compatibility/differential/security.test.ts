import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { thirdParty } from '../clients/installed.ts';
import { KafkaTools } from '../clients/kafka-tools.ts';
import { securityDifferences } from './accepted.ts';
import { BrokerPair } from './brokers.ts';
import { aclCases } from './cases/acls.ts';
import { unregistrationCases } from './cases/administration.ts';
import { delegationTokenCases, quotaCases, scramCases } from './cases/users-and-quotas.ts';
import { DifferenceCheck } from './difference-check.ts';
import { runCases } from './run-cases.ts';
import { securityToolCommands } from './security-tool-commands.ts';
import type { ToolCommand } from './tool-commands.ts';

/** Settings of a broker with an authorizer that allows everything to clients without a login. */
const settings = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
};

describe.runIf(thirdParty.kafkaTools !== undefined)('comparing our broker and Apache Kafka with an authorizer', () => {
  const check = new DifferenceCheck(securityDifferences);
  let both: BrokerPair;
  let tools: KafkaTools;
  beforeAll(async () => {
    both = await BrokerPair.start(settings);
    tools = new KafkaTools();
  }, 600_000);
  afterAll(async () => {
    tools?.stop();
    await both?.stop();
  });

  // The commands must run before the requests, because some of the requests change only one of the two brokers.
  test("Kafka's tools have the same exit code with our broker and Apache Kafka, and the same output if they succeed", async () => {
    const different: string[] = [];
    for (const command of securityToolCommands) {
      const [ours, kafka] = [await run(command, both.ports.ours), await run(command, both.ports.kafka)];
      if (ours !== kafka) different.push(`${command.join(' ')}:\n${ours}\n/\n${kafka}`);
    }

    expect(different).toEqual([]);
  }, 400_000);

  async function run([tool, line]: ToolCommand, port: number): Promise<string> {
    const { code, output } = await tools.run(tool, ['--bootstrap-server', `localhost:${port}`, ...line.split(' ')]);
    // Apache Kafka prints lists in random order, so the words are sorted.
    const words = output.replaceAll(`:${port}`, '').split(/[\s,]+/);
    return code === 0 ? words.toSorted().join(' ') : `exit code ${code}`;
  }

  test.each([
    { about: 'ACLs', cases: aclCases },
    { about: 'SCRAM credentials', cases: scramCases },
    { about: 'client quotas', cases: quotaCases },
    { about: 'delegation tokens', cases: delegationTokenCases },
    { about: 'a running broker', cases: unregistrationCases },
  ])(
    'both brokers return the same responses to requests about $about, except for documented differences',
    async ({ cases }) => {
      expect(await runCases(cases, both.ports, check)).toEqual([]);
    },
    180_000,
  );

  test('every documented difference was observed, and our broker is stricter than Kafka only for data safety or security', () => {
    expect(check.findWrongRows()).toEqual([]);
  });
});
