import { alterGoals, isSystemTopic } from '#admin';
import { alterSettings } from '#client';
import type { Description } from '#init';
import { configResourceCodes, isInternalTopic, isManagedByRegistry, managedByRegistry, readGoals } from '#metadata';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { configOperationCodes, incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { listGroups } from '#protocol/apis/list-groups.ts';
import { listTransactions } from '#protocol/apis/list-transactions.ts';
import type { DirectCluster } from '../../brokers/direct-cluster.ts';
import type { ClusterBroker } from '../../brokers/embedded-broker.ts';
import type { ClientActivity } from '../../faults/client-activity.ts';
import { resetGroups } from '../groups/groups.ts';
import { type EmptiedTopics, hasShapeOf, restoreConfigs } from '../topics/emptied-topics.ts';
import { replaceTopics } from '../topics/topics.ts';
import { findTopicsWithOffsets, type UntouchedTopics } from '../topics/untouched-topics.ts';
import { untilAllMarkersWritten } from '../waits/ending-transactions.ts';
import { waitUntil } from '../waits/wait-until.ts';
import { applySetUp, untilSameMetadata } from './apply-set-up.ts';
import { removeOtherAccess } from './restore-access.ts';

/**
 * An arbitrary group id or transactional id for FindCoordinator requests. Such a request creates the coordinator's internal topic if
 * necessary.
 */
const anyCoordinatorKey = 'anyone';
const coordinatorTypes = [0, 1];

const timeoutMs = 10_000;

/** Restarts stopped brokers, removes network faults, and returns retired brokers to service. Resolves when all brokers are unfenced. */
export async function restoreBrokers(cluster: DirectCluster, brokers: readonly ClusterBroker[]): Promise<void> {
  cluster.checkOpen();
  for (const broker of brokers) broker.heal();
  await Promise.all(brokers.map((broker) => broker.start()));
  await untilUnfenced(cluster, brokers, timeoutMs);
  const { retiring, retired } = readGoals(cluster.image);
  if (retiring.length === 0 && retired.size === 0) return;
  await alterGoals(cluster, { cancel: true, retire: [...retiring, ...retired.keys()] });
  await waitUntil(cluster.clock, 'all brokers registered', () => notReadyReason(brokers) ?? { found: true }, { timeout: timeoutMs });
}

/** Waits until all brokers are unfenced, in the metadata of every broker. Skips retired brokers. */
export async function untilUnfenced(
  cluster: DirectCluster,
  brokers: readonly ClusterBroker[],
  timeout: number,
  signal?: AbortSignal,
): Promise<void> {
  const members = () => brokers.filter(({ broker }) => broker?.status.isRetired !== true);
  await waitUntil(cluster.clock, 'all brokers unfenced', () => notReadyReason(members()) ?? { found: true }, { timeout, signal });
}

function notReadyReason(brokers: readonly ClusterBroker[]): string | undefined {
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

/** The parts of a test cluster that a reset needs. */
export interface ResetParts {
  readonly brokers: readonly ClusterBroker[];
  readonly direct: DirectCluster;
  readonly clients: ClientActivity;
  readonly emptied: EmptiedTopics;
  readonly untouched: UntouchedTopics;
}

/**
 * Resets a cluster to the topics, schemas, seed records, users and ACLs of a description. No open transactions or dynamic configs remain.
 * Running applications keep working: their consumers stay in their groups, their topics are emptied instead of deleted, and their
 * transactional ids keep the same producer ids. Empty topics that are still as they were created stay as they are.
 */
export async function resetState(
  { direct: cluster, brokers, clients, emptied, untouched }: ResetParts,
  description: Description,
  { keepSchemas }: { readonly keepSchemas: boolean },
): Promise<void> {
  await removeDynamicConfigs(cluster, brokers);
  await removeOtherAccess(cluster, description);
  await untilCoordinatorsLoaded(cluster, timeoutMs);
  await Promise.all(brokers.map(({ broker }) => broker?.abortOpenTransactions()));
  await untilAllMarkersWritten(cluster);
  const ofRegistry = keepSchemas ? [] : await allowDeletion(cluster);
  // Let the event loop process pending socket events first, because the previous test may just have closed its clients.
  await cluster.clock.nextTurn();
  await cluster.clock.nextTurn();
  await untilSameMetadata(cluster);
  const withOffsets = await findTopicsWithOffsets(cluster);
  const members = await resetGroups(cluster, clients);
  const inUse = clients.topicsInUse(members.map(({ memberId }) => memberId));
  for (const { topic } of members.flatMap(({ partitions }) => partitions ?? [])) inUse.add(topic);
  for (const name of ofRegistry) inUse.delete(name);

  const unchanged = untouched.find(cluster, description.topics, withOffsets);
  const topics = description.topics.filter(({ name }) => !unchanged.has(name));
  const declared = new Map(topics.map((topic) => [topic.name, topic]));
  const isInternal = keepSchemas ? isSystemTopic : isInternalTopic;
  const existing = cluster.image.topics.all().filter(({ name }) => !isInternal(name) && !unchanged.has(name));
  const kept = existing.filter(
    (topic) => inUse.has(topic.name) && (!declared.has(topic.name) || hasShapeOf(topic, declared.get(topic.name)!)),
  );
  const keptNames = new Set(kept.map(({ name }) => name));
  // Also delete declared topics that do not exist yet, because a client may auto-create them before the DeleteTopics request arrives.
  const deleted = [...new Set([...existing.map(({ name }) => name), ...declared.keys()])].filter((name) => !keptNames.has(name));
  const { restored = [], created = [] } = Object.groupBy(topics, ({ name }) => (keptNames.has(name) ? 'restored' : 'created'));
  await Promise.all([
    replaceTopics(cluster, deleted, created),
    emptied.empty(cluster, kept),
    ...restored.map((topic) => restoreConfigs(cluster, topic)),
  ]);
  emptied.undeclared = new Set([...keptNames].filter((name) => !declared.has(name)));
  await applySetUp(cluster, { ...description, topics }, { emptied: keptNames });
  untouched.noteCreated(cluster, created);
  clients.reset([...deleted, ...[...unchanged].filter((name) => !inUse.has(name))]);
}

/**
 * Allows the deletion of the schema registry's topic, by removing the topic config that protects it. @returns the topics that had this
 * config
 */
async function allowDeletion(cluster: DirectCluster): Promise<string[]> {
  await untilSameMetadata(cluster);
  const { topics, configs } = cluster.image;
  const marked = topics.all().flatMap(({ name }) => (isManagedByRegistry(configs.of('topic', name)) ? name : []));
  for (const name of marked) await alterSettings(cluster, { kind: 'topic', name }, { [managedByRegistry]: null });
  return marked;
}

export async function untilCoordinatorsLoaded(cluster: DirectCluster, timeout: number, signal?: AbortSignal): Promise<void> {
  await waitUntil(cluster.clock, 'all coordinators loaded', async () => (await coordinatorNotReadyReason(cluster)) ?? { found: true }, {
    timeout,
    signal,
  });
}

/** Removes dynamic broker configs, per broker and cluster-wide. */
async function removeDynamicConfigs(cluster: DirectCluster, brokers: readonly ClusterBroker[]): Promise<void> {
  const { configs } = cluster.image;
  const resources = ['', ...brokers.map(({ id }) => String(id))].flatMap((resourceName) => {
    const stored = configs.of('broker', resourceName);
    const wanted = new Map<string, string | null>([...stored.keys()].map((name) => [name, null]));
    // Restore the configured min.insync.replicas instead of deleting it, because this setting takes effect only as a stored cluster-wide
    // config.
    if (resourceName === '') wanted.set('min.insync.replicas', brokers[0]!.properties.get('min.insync.replicas') ?? null);
    const entries = [...wanted]
      .filter(([name, value]) => value !== (stored.get(name) ?? null))
      .map(([name, value]) => ({ name, configOperation: configOperationCodes[value === null ? 'delete' : 'set'], value }));
    if (entries.length === 0) return [];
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
