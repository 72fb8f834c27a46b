import type { Clock, Logger } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';
import type { AlterPartitionRequestInput, AlterPartitionResponse } from '#protocol/apis/alter-partition.ts';
import { getOrInsert } from '#util';
import { ControllerUpdates } from './controller-updates.ts';
import type { IsrProposal } from './isr-state.ts';
import type { Partition } from './partition.ts';

/**
 * Error codes that prove that the controller has rejected the ISR change, including all earlier attempts to send it. The old ISR is still
 * in effect.
 */
const rejectionErrors: ReadonlySet<ErrorName> = new Set<ErrorName>(['INELIGIBLE_REPLICA', 'INVALID_REQUEST', 'OPERATION_NOT_ATTEMPTED']);

/**
 * Errors that mean that the partition has changed since the leader proposed its ISR change. An earlier attempt with a lost response may
 * still have applied the change. So the high watermark waits for both the old and the proposed ISR, until the metadata shows the current
 * ISR.
 */
const staleProposalErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'INVALID_UPDATE_VERSION',
  'FENCED_LEADER_EPOCH',
  'NEW_LEADER_ELECTED',
  'UNKNOWN_TOPIC_ID',
  'UNKNOWN_TOPIC_OR_PARTITION',
]);

/** The errors among these with which the controller confirms that a handover has succeeded, now or at an earlier attempt. */
const epochEndedErrors: ReadonlySet<ErrorName> = new Set<ErrorName>(['NEW_LEADER_ELECTED', 'FENCED_LEADER_EPOCH']);

export interface IsrChangesOptions {
  readonly nodeId: number;
  /** Broker epoch of this broker process; -1 before the broker is registered. */
  readonly brokerEpoch: () => bigint;
  /** Sends a request to the active controller. Rejects with NetworkError or KafkaError. */
  readonly send: (request: AlterPartitionRequestInput) => Promise<AlterPartitionResponse>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Sends the ISR changes of all local leaders to the controller (AlterPartition, KIP-497). Sends one request at a time, with the changes of
 * many partitions. Each change is retried until the controller has accepted or definitely rejected it.
 */
export class IsrChanges {
  readonly #options: IsrChangesOptions;
  readonly #updates: ControllerUpdates<Partition, IsrProposal>;

  constructor(options: IsrChangesOptions) {
    this.#options = options;
    this.#updates = new ControllerUpdates({
      ...options,
      subject: 'ISR changes',
      isNeeded: (partition, proposal) => partition.leader?.proposal === proposal,
      send: (proposals) => this.#send(proposals),
    });
  }

  propose(partition: Partition, proposal: IsrProposal): void {
    this.#updates.add(partition, proposal);
  }

  close(): void {
    this.#updates.close();
  }

  async #send(proposals: ReadonlyMap<Partition, IsrProposal>): Promise<boolean> {
    const { nodeId, brokerEpoch, send } = this.#options;
    const response = await send({ brokerId: nodeId, brokerEpoch: brokerEpoch(), topics: groupByTopic(proposals) });
    if (response.errorCode !== 'NONE') throw new KafkaError(response.errorCode);
    return this.#handleResponse(proposals, response);
  }

  /** @returns true if some ISR changes must be retried */
  #handleResponse(proposals: ReadonlyMap<Partition, IsrProposal>, response: AlterPartitionResponse): boolean {
    let mustRetry = false;
    const results = new Map(
      response.topics.flatMap(({ topicId, partitions }) =>
        partitions.map((result) => [`${topicId}/${result.partitionIndex}`, result] as const),
      ),
    );
    for (const [partition, proposal] of proposals) {
      const result = results.get(`${partition.topicId}/${partition.index}`);
      if (result === undefined) {
        mustRetry = true;
        continue;
      }
      const { errorCode } = result;
      if (errorCode === 'NONE') partition.handleIsrAccepted(result.leaderEpoch, result);
      else if (rejectionErrors.has(errorCode)) {
        this.#options.logger.info({ partition: partition.name, error: errorCode }, 'the controller rejected an ISR change');
        partition.handleIsrRejected(proposal);
      } else if (!staleProposalErrors.has(errorCode)) {
        mustRetry = true;
        continue;
      } else if (epochEndedErrors.has(errorCode) && partition.leader?.proposal === proposal && (proposal.successor ?? -1) >= 0)
        partition.leader.handover?.noteElection();
      this.#updates.removeUpdate(partition, proposal);
    }
    return mustRetry;
  }
}

function groupByTopic(proposals: ReadonlyMap<Partition, IsrProposal>): AlterPartitionRequestInput['topics'] {
  const topics = new Map<string, AlterPartitionRequestInput['topics'][number]['partitions'][number][]>();
  for (const [{ topicId, index }, { isr, ...proposal }] of proposals) {
    getOrInsert(topics, topicId, () => []).push({ partitionIndex: index, ...proposal, newIsrWithEpochs: [...isr] });
  }
  return [...topics].map(([topicId, partitions]) => ({ topicId, partitions }));
}
