import { type Cluster, describeSettings, type Quorum, readMetadata, readQuorum } from '#client';
import { pluralize } from '#notation';
import { ignoreError } from '#platform';
import { addRaftVoter } from '#protocol/apis/add-raft-voter.ts';
import { describeCluster } from '#protocol/apis/describe-cluster.ts';
import { removeRaftVoter } from '#protocol/apis/remove-raft-voter.ts';
import { parseBrokerId } from '../addresses.ts';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { kafkaErrorAsCliError } from '../common/kafka-failure.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';

/** Timeout of AddRaftVoter. It is long, because the controller responds only after the new voter has caught up with the metadata log. */
const addVoterTimeoutMs = 25_000;
/** The name of the controller listener in AddRaftVoter requests. */
const controllerListenerName = 'CONTROLLER';
const targetSetting = 'controller.quorum.target.voters';

/** `quorum add-voter`: makes an observer a voter. The voter is identified by its broker id and the id of its current data directory. */
export async function quorumAddVoter(idText: string, flags: AdminFlags): Promise<ExitCode> {
  const id = parseBrokerId(idText);
  await withCluster(flags, async (cluster) => {
    const quorum = await readQuorum(cluster);
    const directory = newVoterDirectory(quorum, id);
    const { brokers } = await cluster.send('anyone', describeCluster, { includeClusterAuthorizedOperations: false });
    if (hasSeparateControllerListeners(quorum.nodes, brokers))
      throw new CliError(
        'This cluster has separate controller listeners, so the address of the new voter is unknown. Use kafka-metadata-quorum.sh add-controller.',
        exitCodes.usage,
      );
    const broker = brokers.find(({ brokerId }) => brokerId === id);
    if (broker === undefined)
      throw new CliError(`Broker ${id} is not registered, so its address is unknown. Start the broker first.`, exitCodes.notReady);
    const listeners = [{ name: controllerListenerName, host: broker.host, port: broker.port }];
    const request = { clusterId: null, timeoutMs: addVoterTimeoutMs, voterId: id, voterDirectoryId: directory, listeners };
    const { errorCode, errorMessage } = await cluster.send('controller', addRaftVoter, request);
    if (errorCode !== 'NONE') throw kafkaErrorAsCliError(`Voter ${id}`, errorCode, errorMessage);
    printResult(flags, { added: id, directory }, `Broker ${id} is now a voter, with directory ${directory}.`);
    await warnOfTarget(cluster, quorum.currentVoters.length + 1);
  });
  return exitCodes.ok;
}

/** `quorum remove-voter`: removes a voter from the metadata quorum. If the removed broker is running, it becomes an observer. */
export async function quorumRemoveVoter(idText: string, flags: AdminFlags): Promise<ExitCode> {
  const id = parseBrokerId(idText);
  await withCluster(flags, async (cluster) => {
    const quorum = await readQuorum(cluster);
    const voter = quorum.currentVoters.find(({ replicaId }) => replicaId === id);
    if (voter === undefined) throw new CliError(`Broker ${id} is not a voter. ${formatVotersAndObservers(quorum)}`, exitCodes.notFound);
    const directory = voter.replicaDirectoryId;
    await removeVoter(cluster, voter);
    const remaining = pluralize(quorum.currentVoters.length - 1, 'voter');
    printResult(flags, { removed: id, directory }, `Broker ${id} is no longer a voter (directory ${directory}). ${remaining} left.`);
    await warnOfTarget(cluster, quorum.currentVoters.length - 1);
  });
  return exitCodes.ok;
}

/** Warns that the controller may change other voters. Apache Kafka has no such setting, and keeps the change. */
async function warnOfTarget(cluster: Cluster, voters: number): Promise<void> {
  // The change has succeeded, even if the user may not describe settings.
  const settings = await readMetadata(cluster, [])
    .then(({ brokers: [first] }) => describeSettings(cluster, { kind: 'broker', name: String(first?.[0]) }))
    .catch(ignoreError);
  const target = Number(settings?.find(({ name }) => name === targetSetting)?.value ?? 0);
  if (target === 0 || target === voters) return;
  printNotice(
    `note: The controller keeps ${pluralize(target, 'voter')} (${targetSetting}), so it may add or remove another voter in 30 s. Set it to 1, 3 or 5, or to 0 to choose the voters yourself: kafka-lite-cluster config set broker default ${targetSetting}=0`,
  );
}

/** @throws CliError */
async function removeVoter(cluster: Cluster, { replicaId, replicaDirectoryId }: Quorum['currentVoters'][number]): Promise<void> {
  const request = { clusterId: null, voterId: replicaId, voterDirectoryId: replicaDirectoryId };
  const { errorCode, errorMessage } = await cluster.send('controller', removeRaftVoter, request);
  if (errorCode !== 'NONE') throw kafkaErrorAsCliError(`Voter ${replicaId}`, errorCode, errorMessage);
}

/**
 * Returns the id of an observer's current data directory. After a disk replacement, the observers include both the lost and the new
 * directory of the broker. The new directory is the one with the latest fetch timestamp.
 * @throws CliError if the broker is already a voter, or is not an observer
 */
export function newVoterDirectory(quorum: Quorum, id: number): string {
  const voter = quorum.currentVoters.find(({ replicaId }) => replicaId === id);
  const [observer] = quorum.observers
    .filter(({ replicaId, replicaDirectoryId }) => replicaId === id && replicaDirectoryId !== voter?.replicaDirectoryId)
    .sort((a, b) => Number(b.lastFetchTimestamp - a.lastFetchTimestamp));
  if (voter !== undefined && observer !== undefined)
    throw new CliError(
      `Broker ${id} is a voter with a different directory (${voter.replicaDirectoryId}). Remove that voter first: kafka-lite-cluster quorum remove-voter ${id}`,
      exitCodes.failed,
    );
  if (voter !== undefined) throw new CliError(`Broker ${id} is already a voter.`, exitCodes.failed);
  if (observer === undefined)
    throw new CliError(
      `Broker ${id} is not an observer of the metadata log. Start the broker and wait until it is ready. ${formatVotersAndObservers(quorum)}`,
      exitCodes.notFound,
    );
  return observer.replicaDirectoryId;
}

/**
 * True if the voters have a controller listener whose port differs from their broker port. In that case, the controller address of an
 * observer is unknown.
 */
export function hasSeparateControllerListeners(
  nodes: readonly { nodeId: number; listeners: readonly { port: number }[] }[],
  brokers: readonly { brokerId: number; port: number }[],
): boolean {
  const ports = new Map(brokers.map(({ brokerId, port }) => [brokerId, port]));
  return nodes.some(
    ({ nodeId, listeners: [listener] }) => listener !== undefined && listener.port !== (ports.get(nodeId) ?? listener.port),
  );
}

function formatVotersAndObservers({ currentVoters, observers }: Quorum): string {
  const list = (members: Quorum['observers']) => [...new Set(members.map(({ replicaId }) => replicaId))].sort((a, b) => a - b).join(', ');
  return `Voters: ${list(currentVoters)}; observers: ${list(observers) || 'none'}.`;
}

function printResult({ json }: AdminFlags, result: object, sentence: string): void {
  print(json ? `${JSON.stringify(result)}\n` : `${sentence}\n`);
}
