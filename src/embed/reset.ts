import { alterGoals, alterSettings } from '#client';
import type { Description } from '#init';
import { configOperationCodes, configResourceCodes, isManagedByRegistry, managedByRegistry, readGoals } from '#metadata';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { listGroups } from '#protocol/apis/list-groups.ts';
import { listTransactions } from '#protocol/apis/list-transactions.ts';
import { applySetUp, untilSameMetadata } from './apply-set-up.ts';
import type { DirectCluster } from './direct-cluster.ts';
import type { EmbeddedBroker } from './embedded-broker.ts';
import { untilAllMarkersWritten } from './ending-transactions.ts';
import { removeOtherAccess } from './security/restore-access.ts';
import { replaceTopics } from './topics.ts';
import { waitUntil } from './wait-until.ts';

/**
 * An arbitrary group id or transactional id for FindCoordinator requests. Such a request creates the coordinator's internal topic if
 * necessary.
 */
const anyCoordinatorKey = 'anyone';
const coordinatorTypes = [0, 1];

const timeoutMs = 10_000;
const transactionStateTopic = '__transaction_state';

/** Restarts stopped brokers, removes network faults, and takes retired brokers back. Resolves when all brokers are unfenced. */
export async function restoreBrokers(cluster: DirectCluster, brokers: readonly EmbeddedBroker[]): Promise<void> {
  for (const broker of brokers) broker.heal();
  await Promise.all(brokers.map((broker) => broker.start()));
  await untilUnfenced(cluster, brokers, timeoutMs);
  const { retiring, retired } = readGoals(cluster.anyReachableBroker().cluster!.metadata);
  if (retiring.length === 0 && retired.size === 0) return;
  await alterGoals(cluster, { cancel: true, retire: [...retiring, ...retired.keys()] });
  await waitUntil(cluster.clock, 'all brokers registered', () => notReadyReason(brokers) ?? { found: true }, { timeout: timeoutMs });
}

/** Waits until all brokers are unfenced, in the metadata of every broker. Skips retired brokers. */
export async function untilUnfenced(
  cluster: DirectCluster,
  brokers: readonly EmbeddedBroker[],
  timeout: number,
  signal?: AbortSignal,
): Promise<void> {
  const members = () => brokers.filter(({ broker }) => broker?.status.isRetired !== true);
  await waitUntil(cluster.clock, 'all brokers unfenced', () => notReadyReason(members()) ?? { found: true }, { timeout, signal });
}

function notReadyReason(brokers: readonly EmbeddedBroker[]): string | undefined {
  for (const { id, broker, state, failure } of brokers) {
    if (broker === undefined) return `broker ${id} is ${state}${failure === undefined ? '' : `: ${failure}`}`;
    const { ready, why: reason } = broker.status.readiness();
    const onlyAwaitsInit = broker.status.awaitsInit && broker.status.state === 'running';
    if (!ready && !onlyAwaitsInit) return `broker ${id}: ${reason}`;
  }
  for (const { id, cluster } of brokers) {
    const fencedBroker = brokers.find((other) => cluster!.metadata.brokers.get(other.id)?.fenced !== false);
    if (fencedBroker !== undefined) return `broker ${id} still sees broker ${fencedBroker.id} as fenced`;
  }
  return undefined;
}

/**
 * Resets a cluster to its initial state: only the configured topics, schemas and seed records, and no groups, open transactions or dynamic configs.
 * Restores the configured users and ACLs.
 * Transactional ids keep their producer ids, so an application can create its producer once and use it in every test.
 */
export async function resetState(cluster: DirectCluster, brokers: readonly EmbeddedBroker[], description: Description): Promise<void> {
  await removeDynamicConfigs(cluster, brokers);
  await removeOtherAccess(cluster, description);
  await Promise.all(brokers.map(({ broker }) => broker?.abortOpenTransactions()));
  await untilAllMarkersWritten(cluster);
  await allowDeletion(cluster);
  const existing = cluster.anyReachableBroker().cluster!.metadata.topics.all();
  // Also delete configured topics that do not exist yet, because a client may auto-create them before the DeleteTopics request arrives.
  const names = new Set([...existing.map(({ name }) => name), ...description.topics.map(({ name }) => name)]);
  names.delete(transactionStateTopic);
  await replaceTopics(cluster, [...names], description.topics);
  await applySetUp(cluster, description);
  await untilCoordinatorsLoaded(cluster, timeoutMs);
}

/** The brokers refuse to delete the topic of the schema registry while it has this mark. */
async function allowDeletion(cluster: DirectCluster): Promise<void> {
  await untilSameMetadata(cluster);
  const { topics, configs } = cluster.anyReachableBroker().cluster!.metadata;
  for (const { name } of topics.all())
    if (isManagedByRegistry(configs.of('topic', name)))
      await alterSettings(cluster, { kind: 'topic', name }, { [managedByRegistry]: null });
}

export async function untilCoordinatorsLoaded(cluster: DirectCluster, timeout: number, signal?: AbortSignal): Promise<void> {
  await waitUntil(cluster.clock, 'all coordinators loaded', async () => (await coordinatorNotReadyReason(cluster)) ?? { found: true }, {
    timeout,
    signal,
  });
}

/** Removes dynamic broker configs, per broker and cluster-wide. */
async function removeDynamicConfigs(cluster: DirectCluster, brokers: readonly EmbeddedBroker[]): Promise<void> {
  const { configs } = cluster.anyReachableBroker().cluster!.metadata;
  const resources = ['', ...brokers.map(({ id }) => String(id))].flatMap((resourceName) => {
    const names = [...configs.of('broker', resourceName).keys()];
    if (names.length === 0) return [];
    const entries = names.map((name) => ({ name, configOperation: configOperationCodes.delete, value: null }));
    return [{ resourceType: configResourceCodes.broker, resourceName, configs: entries }];
  });
  if (resources.length > 0) await cluster.send('controller', incrementalAlterConfigs, { resources, validateOnly: false });
}

/**
 * Creates the internal topics of the coordinators if necessary, and checks that all coordinators are loaded.
 * @returns why a coordinator is not ready, or undefined if all coordinators are ready
 */
async function coordinatorNotReadyReason(cluster: DirectCluster): Promise<string | undefined> {
  const responses = await Promise.all(
    coordinatorTypes.map((keyType) => cluster.send('anyone', findCoordinator, { keyType, coordinatorKeys: [anyCoordinatorKey] })),
  );
  const missing = responses.map(({ coordinators }) => coordinators[0]!).find(({ errorCode }) => errorCode !== 'NONE');
  if (missing !== undefined) return missing.errorMessage ?? missing.errorCode;
  // ListGroups and ListTransactions fail while a coordinator of the broker is still loading.
  for (const { id } of cluster.reachableBrokers) {
    const groups = await cluster.send(id, listGroups, { statesFilter: [], typesFilter: [] });
    const transactions = await cluster.send(id, listTransactions, { stateFilters: [], producerIdFilters: [] });
    const errorCode = groups.errorCode === 'NONE' ? transactions.errorCode : groups.errorCode;
    if (errorCode !== 'NONE') return `broker ${id}: ${errorCode}`;
  }
  return undefined;
}
