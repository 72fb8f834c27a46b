import { lostDirectory, type PartitionImage, unassignedDirectory } from '#metadata';
import type { Clock, Logger } from '#platform';
import { KafkaError } from '#protocol';
import type { AssignReplicasToDirsRequestInput, AssignReplicasToDirsResponse } from '#protocol/apis/assign-replicas-to-dirs.ts';
import { ControllerUpdates } from './controller-updates.ts';
import { replicaKey } from './local-partitions.ts';

interface DirectoryAssignment {
  readonly topicId: string;
  readonly partition: number;
  readonly directory: string;
}

export interface DirectoryAssignmentsOptions {
  readonly nodeId: number;
  /** Id of the data directory of this broker. */
  readonly directoryId: string;
  /** Broker epoch of this broker process; -1 before the broker is registered. */
  readonly brokerEpoch: () => bigint;
  /** Sends a request to the active controller. Rejects with NetworkError or KafkaError. */
  readonly send: (request: AssignReplicasToDirsRequestInput) => Promise<AssignReplicasToDirsResponse>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Reports to the controller which data directory contains each replica, or that the replica has failed (AssignReplicasToDirs, KIP-858).
 * Retries until {@link stopReporting} is called.
 */
export class DirectoryAssignments {
  readonly #options: DirectoryAssignmentsOptions;
  readonly #updates: ControllerUpdates<string, DirectoryAssignment>;

  constructor(options: DirectoryAssignmentsOptions) {
    this.#options = options;
    this.#updates = new ControllerUpdates({
      ...options,
      subject: 'directory assignments',
      send: (assignments) => this.#send([...assignments.values()]),
    });
  }

  /**
   * Reports the data directory of a replica if the metadata lacks it. The controller cannot elect the replica until then. Reports nothing
   * if the metadata lists another directory for an electable replica. In that case the disk was replaced, so the replica lacks records and
   * must not be elected.
   * @param mayReturn whether a replica that was reported as lost may lead again. True if its log has records, or if the topic allows
   * unclean leader elections
   */
  reportDirectory(topicId: string, image: PartitionImage, mayReturn: () => boolean): void {
    const { nodeId, directoryId } = this.#options;
    const knownDirectory = directoryOf(image, nodeId);
    const isRepaired = knownDirectory === lostDirectory && mayReturn();
    if (knownDirectory === directoryId) this.stopReporting(topicId, image.partition);
    else if (knownDirectory === unassignedDirectory || isRepaired || !isElectable(image, nodeId))
      this.#report(topicId, image.partition, directoryId);
  }

  /** Reports that the log of a replica is corrupt. The controller then elects another leader. */
  reportLost(topicId: string, partition: number): void {
    this.#report(topicId, partition, lostDirectory);
  }

  /** Stops the retries for a replica. Call it when the metadata contains the reported directory, or when the replica was deleted. */
  stopReporting(topicId: string, partition: number): void {
    this.#updates.removeUpdate(replicaKey(topicId, partition));
  }

  close(): void {
    this.#updates.close();
  }

  #report(topicId: string, partition: number, directory: string): void {
    this.#updates.add(replicaKey(topicId, partition), { topicId, partition, directory });
  }

  async #send(assignments: readonly DirectoryAssignment[]): Promise<boolean> {
    const { nodeId, brokerEpoch, send } = this.#options;
    const response = await send({ brokerId: nodeId, brokerEpoch: brokerEpoch(), directories: groupByDirectory(assignments) });
    if (response.errorCode !== 'NONE') throw new KafkaError(response.errorCode);
    this.#handleResponse(assignments, response);
    return true;
  }

  #handleResponse(assignments: readonly DirectoryAssignment[], response: AssignReplicasToDirsResponse): void {
    const settledKeys = new Set(
      response.directories.flatMap(({ id, topics }) =>
        topics.flatMap(({ topicId, partitions }) =>
          partitions
            .filter(({ errorCode }) => errorCode !== 'NOT_CONTROLLER')
            .map(({ partitionIndex }) => `${id} ${replicaKey(topicId, partitionIndex)}`),
        ),
      ),
    );
    for (const assignment of assignments) {
      const key = replicaKey(assignment.topicId, assignment.partition);
      if (settledKeys.has(`${assignment.directory} ${key}`)) this.#updates.removeUpdate(key, assignment);
    }
  }
}

/**
 * Whether this broker may replace a corrupt log with an empty log. The controller must first have stored the directory id LOST for the
 * replica, and the replica must no longer be electable. The partition must also have a leader, unless the topic allows unclean leader
 * elections. Without a leader, the corrupt log may be the best copy that an operator can recover.
 */
export function mayReplaceCorruptLog(image: PartitionImage, nodeId: number, allowsUncleanLeaders: boolean): boolean {
  return directoryOf(image, nodeId) === lostDirectory && !isElectable(image, nodeId) && (image.leader !== -1 || allowsUncleanLeaders);
}

function isElectable({ isr, elr, leader }: PartitionImage, nodeId: number): boolean {
  return leader === nodeId || isr.includes(nodeId) || elr.includes(nodeId);
}

/** The data directory of a broker's replica, according to the metadata. */
function directoryOf({ replicas, directories }: PartitionImage, brokerId: number): string {
  return directories[replicas.indexOf(brokerId)] ?? unassignedDirectory;
}

function groupByDirectory(assignments: readonly DirectoryAssignment[]): AssignReplicasToDirsRequestInput['directories'] {
  return [...Map.groupBy(assignments, ({ directory }) => directory)].map(([id, inDirectory]) => ({
    id,
    topics: [...Map.groupBy(inDirectory, ({ topicId }) => topicId)].map(([topicId, ofTopic]) => ({
      topicId,
      partitions: ofTopic.map(({ partition }) => ({ partitionIndex: partition })),
    })),
  }));
}
