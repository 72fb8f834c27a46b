import { expect, test } from 'vitest';
import { createUuid } from '../testing.ts';
import { TestCluster } from './testing.ts';
import { unregisterController } from './unregister-controller.ts';

/** Creates a cluster in which controllers 1 and 2 of Apache Kafka were registered. Node 1 is the active controller. */
function createAdoptedCluster(featureLevel: number) {
  const cluster = new TestCluster();
  const registrations = [1, 2].map((controllerId) => ({
    name: 'RegisterControllerRecord' as const,
    value: { controllerId, incarnationId: createUuid(controllerId), zkMigrationReady: false, endPoints: [], features: [] },
  }));
  const level = { name: 'FeatureLevelRecord', value: { name: 'metadata.version', featureLevel } } as const;
  cluster.execute({ records: [level, ...registrations], response: undefined });
  return cluster;
}

test('UnregisterController removes the registration of one controller', () => {
  const cluster = createAdoptedCluster(33);

  expect(cluster.execute(unregisterController(cluster.controller, { controllerId: 2 })).errorCode).toBe('NONE');

  expect(cluster.image.unusedRecords.values()).toMatchObject([{ value: { controllerId: 1 } }]);
});

test.each([
  { controllerId: 1, level: 33, errorName: 'INVALID_REQUEST' },
  { controllerId: 7, level: 33, errorName: 'CONTROLLER_ID_NOT_REGISTERED' },
  { controllerId: 2, level: 32, errorName: 'UNSUPPORTED_VERSION' },
])('UnregisterController of $controllerId at metadata.version $level fails with $errorName', ({ controllerId, level, errorName }) => {
  const { controller } = createAdoptedCluster(level);

  expect(() => unregisterController(controller, { controllerId })).toThrow(expect.objectContaining({ errorName }));
});
