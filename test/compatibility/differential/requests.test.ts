import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { thirdParty } from '../clients/installed.ts';
import { requestDifferences } from './accepted.ts';
import { BrokerPair } from './brokers.ts';
import { administrationCases } from './cases/administration.ts';
import { configCases } from './cases/configs.ts';
import { everyVersion, type VersionRange } from './cases/every-version.ts';
import { groupChangeCases } from './cases/group-changes.ts';
import { groupFeatureCases } from './cases/group-features.ts';
import { groupCases } from './cases/groups.ts';
import { lessCommonCases } from './cases/less-common.ts';
import { recordCases } from './cases/records.ts';
import { shareGroupCases } from './cases/share-groups.ts';
import { streamsGroupCases } from './cases/streams-groups.ts';
import { topicCases } from './cases/topics.ts';
import { transactionCases } from './cases/transactions.ts';
import { DifferenceCheck } from './difference-check.ts';
import { runCases } from './run-cases.ts';
import { Side } from './side.ts';

describe.runIf(thirdParty.kafkaTools !== undefined)('comparing the responses of our broker and of Apache Kafka', () => {
  const check = new DifferenceCheck(requestDifferences);
  let both: BrokerPair;
  beforeAll(async () => {
    both = await BrokerPair.start();
  }, 600_000);
  afterAll(async () => {
    await both?.stop();
  });

  // The order matters, because the requests about records, groups and settings use topics that the requests about topics create.
  test.each([
    { about: 'topics', cases: topicCases },
    { about: 'records', cases: recordCases },
    { about: 'transactions', cases: transactionCases },
    { about: 'groups', cases: groupCases },
    { about: 'share groups', cases: shareGroupCases },
    { about: 'streams groups', cases: streamsGroupCases },
    { about: 'settings', cases: configCases },
    { about: 'transactional offsets, reassignments, elections and replaced configs', cases: lessCommonCases },
    { about: 'features, log directories and client metrics', cases: administrationCases },
    { about: 'groups after a downgrade', cases: groupFeatureCases },
  ])(
    'both brokers return the same responses to requests about $about, except for documented differences',
    async ({ cases }) => {
      expect(await runCases(cases, both.ports, check)).toEqual([]);
    },
    180_000,
  );

  test('our broker supports every version of every API that Apache Kafka lists', async () => {
    const [ours, kafka] = [await listApis(both.ports.ours), await listApis(both.ports.kafka)];

    expect(ours).toEqual(expect.arrayContaining(kafka));
  });

  test('both brokers return the same responses to typical requests in every common version, except for documented differences', async () => {
    expect(await runCases(everyVersion(await listApis(both.ports.kafka)), both.ports, check)).toEqual([]);
  }, 180_000);

  // These groups come last, so that earlier lists of groups do not depend on their timeouts.
  test('both brokers return the same responses while consumer groups change, except for documented differences', async () => {
    expect(await runCases(groupChangeCases, both.ports, check)).toEqual([]);
  }, 180_000);

  test('every documented difference was observed, and our broker is stricter than Kafka only for data safety or security', () => {
    expect(check.findWrongRows()).toEqual([]);
  });
});

async function listApis(port: number): Promise<VersionRange[]> {
  const side = new Side(port);
  const response = await side.ask(apiVersions, 3, { clientSoftwareName: 'differential', clientSoftwareVersion: '1' });
  side.close();
  if (typeof response === 'string') throw new Error(`the broker returned no supported versions: ${response}`);
  return [...response.apiKeys];
}
