import { expect, test } from 'vitest';
import { kafkaLiteVersionFeature, kafkaLiteVersionOf } from '../features.ts';
import { createRegistration, TestCluster } from './testing.ts';
import { updateFeatures } from './update-features.ts';

/** The registration of another version, which supports these levels of a feature, or does not know the feature. */
function supporting(name: string, range: readonly [number, number] | undefined) {
  const others = createRegistration(1).features.filter((feature) => feature.name !== name);
  return { features: range === undefined ? others : [...others, { name, minSupportedVersion: range[0], maxSupportedVersion: range[1] }] };
}

function setLevel(cluster: TestCluster, name: string, featureLevel: number): void {
  cluster.execute({ records: [{ name: 'FeatureLevelRecord', value: { name, featureLevel } }], response: undefined });
}

function update(cluster: TestCluster, feature: string, maxVersionLevel: number, allowDowngrade = false) {
  const featureUpdates = [{ feature, maxVersionLevel, allowDowngrade, upgradeType: 1 }];
  return cluster.execute(updateFeatures(cluster.controller, { timeoutMs: 1, featureUpdates, validateOnly: false }));
}

test('a broker announces its levels of kafkalite.version, and a new cluster has level 0', () => {
  const { image } = new TestCluster().startBrokers(1);

  expect(image.brokers.get(1)!.features).toContainEqual({ name: 'kafkalite.version', min: 0, max: 0 });
  expect(kafkaLiteVersionOf(image)).toBe(0);
});

test.each([
  { level: 0, range: undefined, expected: 'NONE' },
  { level: 0, range: [0, 2], expected: 'NONE' },
  { level: 0, range: [1, 2], expected: 'UNSUPPORTED_VERSION' },
  { level: 1, range: undefined, expected: 'UNSUPPORTED_VERSION' },
  { level: 1, range: [0, 0], expected: 'UNSUPPORTED_VERSION' },
  { level: 1, range: [0, 1], expected: 'NONE' },
] as const)('at kafkalite.version $level, a registration with the levels $range returns $expected', ({ level, range, expected }) => {
  const cluster = new TestCluster();
  setLevel(cluster, kafkaLiteVersionFeature, level);

  expect(cluster.register(1, 1, supporting(kafkaLiteVersionFeature, range)).errorCode).toBe(expected);
});

test('a controller does not finalize a kafkalite.version that it does not support, even if all brokers do', () => {
  const cluster = new TestCluster();
  cluster.register(1, 1, supporting(kafkaLiteVersionFeature, [0, 99]));

  expect(update(cluster, kafkaLiteVersionFeature, 99).errorMessage).toContain('the supported levels are 0 to');
  expect(update(cluster, kafkaLiteVersionFeature, 0).errorCode).toBe('NONE');
});

// The next tests use group.version, because kafkalite.version has only one level so far.
test('a feature level is raised only when every registered broker supports it, including fenced ones', () => {
  const cluster = new TestCluster().startBrokers(1);
  setLevel(cluster, 'group.version', 0);
  cluster.register(2, 1, supporting('group.version', undefined));

  expect(update(cluster, 'group.version', 1).errorMessage).toContain('broker 2 does not support this level');
  cluster.register(2, 2);
  expect(update(cluster, 'group.version', 1).errorCode).toBe('NONE');
});

test('a feature level is not lowered to 0 while a broker needs a higher one', () => {
  const cluster = new TestCluster();
  cluster.register(1, 1, supporting('group.version', [1, 1]));

  expect(update(cluster, 'group.version', 0, true).errorMessage).toContain('broker 1 does not support this level');
});
