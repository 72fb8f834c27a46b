import { type Cluster, nameOf, readMetadata, readQuorum } from '#client';
import { pluralize } from '#notation';
import { unregisterBroker } from '#protocol/apis/unregister-broker.ts';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { kafkaErrorAsCliError } from '../common/kafka-failure.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';
import { moveReplicas, partitionsOn } from './move-replicas.ts';
import { parseBrokerId, removeVoter } from './quorum-voters.ts';

export interface ClusterUnregisterFlags extends AdminFlags {
  moveReplicas?: boolean;
}

const maxListedPartitions = 5;

/**
 * `cluster unregister`: removes a stopped broker from the cluster. If the broker is a voter, the command first removes it from the metadata
 * quorum, because a stopped voter still counts for the majority. After a failure, the user can run the command again.
 */
export async function clusterUnregister(idText: string, flags: ClusterUnregisterFlags): Promise<ExitCode> {
  const id = parseBrokerId(idText);
  await withCluster(flags, async (cluster) => {
    const moved = await releaseReplicas(cluster, id, flags.moveReplicas === true);
    if ((await readMetadata(cluster, [])).brokers.has(id))
      throw new CliError(
        `Broker ${id} is running, or stopped a few seconds ago. Stop it, then run this command again.${moved > 0 ? ' Its replicas have moved.' : ''}`,
        exitCodes.notReady,
      );
    const voter = (await readQuorum(cluster)).currentVoters.find(({ replicaId }) => replicaId === id);
    if (voter !== undefined) await removeVoter(cluster, voter);
    const { errorCode, errorMessage } = await cluster.send('controller', unregisterBroker, { brokerId: id });
    if (errorCode !== 'NONE') throw kafkaErrorAsCliError(undefined, errorCode, errorMessage);
    const result = { unregistered: id, movedReplicas: moved, removedVoter: voter !== undefined };
    print(flags.json ? `${JSON.stringify(result)}\n` : `Removed broker ${id} from the cluster. You can delete its data directory.\n`);
  });
  return exitCodes.ok;
}

/** Checks that a broker has no replicas, or moves them to other brokers. @returns the number of moved replicas */
async function releaseReplicas(cluster: Cluster, id: number, mayMove: boolean): Promise<number> {
  const partitions = partitionsOn(id, await readMetadata(cluster, null));
  if (partitions.length === 0) return 0;
  const replicas = pluralize(partitions.length, 'replica');
  if (!mayMove) {
    const names = partitions.slice(0, maxListedPartitions).map(nameOf).join(', ');
    const more = partitions.length > maxListedPartitions ? ', ...' : '';
    throw new CliError(`Broker ${id} still has ${replicas} (${names}${more}). Add --move-replicas to move them to other brokers first.`);
  }
  printNotice(`Moving ${replicas} from broker ${id} to other brokers.`);
  await moveReplicas(cluster, id);
  return partitions.length;
}
