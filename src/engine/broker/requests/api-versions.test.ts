import { describe, expect, test } from 'vitest';
import { allApis } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { clusterId, supportedVersionsOf, TestBroker } from '../testing.ts';

const clientSoftware = { clientSoftwareName: 'test-client', clientSoftwareVersion: '1.2.3' };

describe('ApiVersions', () => {
  test.each([0, 1, 2, 3, 4, 5])('ApiVersions v%i returns all APIs of Kafka with their versions, sorted by key', async (version) => {
    const broker = await TestBroker.start();

    const { apiKeys, errorCode } = await broker.send(apiVersions, version, version >= 3 ? clientSoftware : {});

    expect(errorCode).toBe('NONE');
    expect(apiKeys.map(({ apiKey, maxVersion }) => [apiKey, maxVersion])).toEqual(
      broker.dispatcher.handlers
        .filter(({ api, isAdvertised }) => isAdvertised === undefined && allApis.has(api.key))
        .map(({ api, versions }) => [api.key, versions.max]),
    );
    expect(apiKeys.find(({ apiKey }) => apiKey === 18)).toEqual({ apiKey: 18, minVersion: 0, maxVersion: 5 });
  });

  test('ApiVersions returns 0 as the minimum version of Produce, because librdkafka needs it for gzip', async () => {
    const broker = await TestBroker.start();

    const { apiKeys } = await broker.send(apiVersions, 0, {});

    expect(apiKeys.find(({ apiKey }) => apiKey === 0)).toEqual({ apiKey: 0, minVersion: 0, maxVersion: 13 });
    expect(supportedVersionsOf(broker.dispatcher.handlers[0]!)[0]).toBe(3);
  });

  test.each([3, 4, 5])(
    'ApiVersions v%i omits features with minimum version 0, because they break older Java clients (KAFKA-17011)',
    async (version) => {
      const broker = await TestBroker.start();

      const response = await broker.send(apiVersions, version, clientSoftware);

      expect(response.supportedFeatures.some(({ minVersion }) => minVersion === 0)).toBe(version >= 4);
      expect(response.supportedFeatures.some(({ name }) => name === 'metadata.version')).toBe(true);
      expect(response.finalizedFeatures.map(({ name }) => name)).toContain('metadata.version');
      expect(response.finalizedFeaturesEpoch).toBe(broker.image.offset);
      expect(response.supportedFeatures.filter(({ maxVersion }) => maxVersion === 0)).toEqual([]);
    },
  );

  test.each([
    { name: '', version: '1', because: 'the name is empty' },
    { name: 'test', version: '', because: 'the version is empty' },
    { name: '-test', version: '1', because: 'it begins with a dash' },
    { name: 'test.', version: '1', because: 'it ends with a dot' },
    { name: 'te st', version: '1', because: 'it has a space' },
    { name: 'test\n', version: '1', because: 'it has a line break' },
    { name: `a${'-'.repeat(30_000)}`, version: '1', because: 'it is long and invalid, which must not cause slow matching' },
  ])(
    'ApiVersions rejects the name or version of the client software when $because',
    async ({ name: clientSoftwareName, version: clientSoftwareVersion }) => {
      const broker = await TestBroker.start();

      const response = await broker.send(apiVersions, 3, { clientSoftwareName, clientSoftwareVersion });

      expect([response.errorCode, response.apiKeys]).toEqual(['INVALID_REQUEST', []]);
      expect(broker.client.clientSoftware).toBeUndefined();
    },
  );

  test.each(['a', 'apache-kafka-java', 'franz-go', 'librdkafka', 'kgo1.22'])(
    'ApiVersions stores the client software name %s with the connection',
    async (name) => {
      const broker = await TestBroker.start();

      await broker.send(apiVersions, 3, { clientSoftwareName: name, clientSoftwareVersion: '2.0' });

      expect(broker.client.clientSoftware).toEqual({ name, version: '2.0' });
    },
  );

  test.each([
    { requested: { clusterId, nodeId: 1 }, expected: 'NONE' },
    { requested: { clusterId: null, nodeId: -1 }, expected: 'NONE' },
    { requested: { clusterId: 'another', nodeId: -1 }, expected: 'REBOOTSTRAP_REQUIRED' },
    { requested: { clusterId: '', nodeId: -1 }, expected: 'REBOOTSTRAP_REQUIRED' },
    { requested: { clusterId, nodeId: 2 }, expected: 'REBOOTSTRAP_REQUIRED' },
    { requested: { clusterId: null, nodeId: 0 }, expected: 'REBOOTSTRAP_REQUIRED' },
  ])('ApiVersions v5 for the cluster and broker id $requested returns $expected (KIP-1242)', async ({ requested, expected }) => {
    const broker = await TestBroker.start();

    const { errorCode, apiKeys } = await broker.send(apiVersions, 5, { ...clientSoftware, ...requested });

    expect([errorCode, apiKeys.length > 0]).toEqual([expected, expected === 'NONE']);
  });

  test('ApiVersions does not return REBOOTSTRAP_REQUIRED before the broker knows its cluster id', async () => {
    const broker = await TestBroker.start({ clusterId: undefined });

    expect((await broker.send(apiVersions, 5, { ...clientSoftware, clusterId: 'some' })).errorCode).toBe('NONE');
  });
});
