import {
  type BackupSource,
  type Cut,
  type CutPartition,
  type EntryIdentity,
  type FetchedRecords,
  type FetchPosition,
  type MetadataBatch,
  type Ownership,
  partitionKey,
  type UploadedRange,
} from '#bucket';
import type { Cluster } from '#client';
import type { MetadataImage } from '#metadata';
import { type Clock, NetworkError } from '#platform';
import { KafkaError, type ResponseOf } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import { cutSteps, takeBackupCut, writeStates } from '#protocol/extensions/backup.ts';
import type { Raft } from '#raft';
import type { Steps } from '#util';
import type { Announcement } from './bucket-proof.ts';
import { maxHoldMs } from './cut-participant.ts';

const announceTimeoutMs = 2000;
const fetchTimeoutMs = 10_000;
/**
 * The first cut id for uploads by the last running broker, which has no controller. That broker reuses the last controller's epoch, so its
 * cuts need high ids to count as newer.
 */
const firstCutIdWithoutController = 2 ** 30;
const noRecords = Buffer.alloc(0);

type Responses = ReadonlyMap<number, ResponseOf<typeof takeBackupCut>>;

export interface ClusterSourceOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly raft: Pick<Raft, 'clusterId' | 'leader' | 'findBatch'>;
  readonly image: () => MetadataImage;
  /** Sends requests with the rights of this broker. */
  readonly cluster: () => Cluster;
  readonly ownership: BackupSource['ownership'];
  readonly saveOwnership: BackupSource['saveOwnership'];
}

/** Gives the uploader access to the cluster during one controller term. */
export class ClusterSource implements BackupSource {
  readonly clusterId: string;
  readonly controllerEpoch: number;
  readonly saveOwnership: BackupSource['saveOwnership'];
  readonly #options: ClusterSourceOptions;
  #cutId: number;
  /**
   * The brokers that have responded to all steps of this cut so far. Only these brokers are asked to block their producers, so that
   * producers do not wait for a dead broker.
   */
  #participants: number[] = [];
  #failures = new Map<number, string>();

  constructor(options: ClusterSourceOptions) {
    this.#options = options;
    this.clusterId = options.raft.clusterId!;
    this.controllerEpoch = options.raft.leader.leaderEpoch;
    this.saveOwnership = options.saveOwnership;
    this.#cutId = options.saveOwnership === undefined ? firstCutIdWithoutController : 0;
  }

  ownership(): Ownership | undefined {
    return this.#options.ownership();
  }

  image(): MetadataImage {
    return this.#options.image();
  }

  findMetadataBatch(offset: bigint): Promise<MetadataBatch | undefined> {
    return this.#options.raft.findBatch(offset);
  }

  async announce(uploaded: readonly UploadedRange[], entry?: EntryIdentity): Promise<void> {
    const { brokers, topics } = this.image();
    this.#cutId++;
    this.#failures = new Map();
    this.#participants = brokers.all().flatMap(({ id, fenced }) => (fenced ? [] : [id]));
    await this.#sendStep(cutSteps.announce, announceTimeoutMs, (brokerId) => ({
      uploaded: uploaded.filter(({ topicId, partition }) => topics.byId(topicId)?.partitions[partition]?.replicas.includes(brokerId)),
      ...(entry && { entry }),
    }));
  }

  async takeCut(): Promise<Cut> {
    const { clock } = this.#options;
    const leaders = await this.#sendStep(cutSteps.hold, maxHoldMs);
    // This is the instant of the cut: all participating brokers now block their producers.
    const [timeMs, image] = [clock.now(), this.image()];
    await this.#sendStep(cutSteps.release, announceTimeoutMs);
    return { timeMs, image, ...(await clock.scheduler.run(this.#combine(image, leaders))) };
  }

  async fetch(leaderId: number, positions: readonly FetchPosition[], maxBytes: number): Promise<FetchedRecords[]> {
    const topics = Array.from(
      Map.groupBy(positions, ({ topicId }) => topicId),
      ([topicId, partitions]) => ({ topicId, partitions: partitions.map((position) => ({ ...position, partitionMaxBytes: maxBytes })) }),
    );
    const request = { maxWaitMs: 0, minBytes: 0, maxBytes, isolationLevel: 0, topics, isUpload: true };
    const response = await this.#options.cluster().send(leaderId, fetch, request, { channel: 'backup', timeoutMs: fetchTimeoutMs });
    if (response.errorCode !== 'NONE') throw new KafkaError(response.errorCode);
    return response.responses.flatMap(({ topicId, partitions }) =>
      partitions.map(({ partitionIndex, errorCode, records, logStartOffset, highWatermark, divergingEpoch }) => ({
        topicId,
        partition: partitionIndex,
        errorCode,
        records: records ?? noRecords,
        logStartOffset,
        highWatermark,
        divergingEpoch: divergingEpoch.epoch < 0 ? undefined : divergingEpoch,
      })),
    );
  }

  /** Sends one step of the cut to all participating brokers. A broker whose request fails no longer takes part in the cut. */
  async #sendStep(
    step: number,
    timeoutMs: number,
    announcementOf = (_: number): Pick<Announcement, 'uploaded'> => ({ uploaded: [] }),
  ): Promise<Responses> {
    const { nodeId, cluster } = this.#options;
    const responses = new Map<number, ResponseOf<typeof takeBackupCut>>();
    const send = async (brokerId: number) => {
      const request = { brokerId: nodeId, controllerEpoch: this.controllerEpoch, cutId: this.#cutId, step, ...announcementOf(brokerId) };
      try {
        const response = await cluster().send(brokerId, takeBackupCut, request, { timeoutMs });
        if (response.errorCode !== 'NONE') throw new KafkaError(response.errorCode, response.errorMessage ?? undefined);
        responses.set(brokerId, response);
      } catch (error) {
        if (!(error instanceof KafkaError || error instanceof NetworkError)) throw error;
        this.#failures.set(brokerId, `broker ${brokerId} has not reported its offsets: ${error.message}`);
      }
    };
    await Promise.all(this.#participants.map(send));
    this.#participants = this.#participants.filter((brokerId) => responses.has(brokerId));
    return responses;
  }

  /** Takes the offsets of each partition from the broker that leads it in the metadata. */
  *#combine({ brokers, topics, offset }: MetadataImage, leaders: Responses): Steps<Omit<Cut, 'timeMs' | 'image'>> {
    const reports = new Map(
      Array.from(leaders, ([id, led]) => [id, new Map(led.partitions.map((report) => [partitionKey(report), report]))]),
    );
    const partitions: CutPartition[] = [];
    const problems = new Set<string>();
    const states = Array.from(leaders.values(), ({ writeState }) => writeState);
    const hasLeft = (id: number) => brokers.get(id)?.inControlledShutdown === true;
    let isFinal = states.length > 0 && states.every((state) => state === writeStates.closed) && this.#failures.keys().every(hasLeft);
    // Report a broker with newer metadata as a problem, because it may lead a partition that the controller does not know yet.
    for (const [id, { metadataOffset }] of leaders)
      if (metadataOffset > offset) problems.add(`broker ${id} has newer metadata than the controller`);
    for (const { id: topicId, name: topic, partitions: expected } of topics.all()) {
      for (const { partition, leader: leaderId, leaderEpoch } of expected) {
        yield;
        const failure = this.#failures.get(leaderId);
        const report = reports.get(leaderId)?.get(partitionKey({ topicId, partition }));
        if (failure !== undefined) problems.add(failure);
        if (leaderId >= 0 && report?.leaderEpoch !== leaderEpoch) isFinal = false;
        if (report?.leaderEpoch !== leaderEpoch || report.isCatchingUp) {
          const reason = leaderId < 0 ? 'has no leader' : `has a new leader, broker ${leaderId}, which is not ready yet`;
          if (failure === undefined) problems.add(`${topic}-${partition} ${reason}`);
          continue;
        }
        const { logStartOffset: startOffset, highWatermark: endOffset, lastEpoch } = report;
        const compactedBytes = report.compactedBytes < 0n ? undefined : Number(report.compactedBytes);
        const purge = report.purgedOffset > 0n ? { endOffset: report.purgedOffset, leaderEpoch } : undefined;
        const remote = report.remoteEndOffset < 0n ? undefined : { endOffset: report.remoteEndOffset, lastEpoch: report.remoteLastEpoch };
        const tiering = report.tieringEpoch < 0 && remote === undefined ? undefined : { partitionEpoch: report.tieringEpoch, remote };
        partitions.push({ topicId, topic, partition, leaderId, startOffset, endOffset, lastEpoch, compactedBytes, purge, tiering });
      }
    }
    return { partitions, problems: [...problems], isServing: states.includes(writeStates.open), isFinal };
  }
}
