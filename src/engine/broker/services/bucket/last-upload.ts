import type { Cluster } from '#client';
import type { EffectiveConfigs, MetadataImage } from '#metadata';
import { type Clock, ignoreError, type Logger, NetworkError, sleep } from '#platform';
import { maxOffset, type ResponseOf } from '#protocol';
import { awaitBackup, writeStates } from '#protocol/extensions/backup.ts';
import type { Raft } from '#raft';
import type { Partition, ReplicaManager } from '#replication';
import { pluralize } from '#text';

const peerTimeoutMs = 1000;
/**
 * Timeout for each of three waits during shutdown: for a controller, for the release of the bucket prefix, and for an upload. It applies to
 * the upload only if no records are at risk.
 */
const graceMs = 3000;
const pollIntervalMs = 50;
const progressIntervalMs = 2000;

type Response = ResponseOf<typeof awaitBackup>;
type PeerState = 'stays' | 'waiting' | 'stopping' | 'gone' | 'silent';

export interface LastUploadOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  readonly raft: Pick<Raft, 'leader' | 'voters'>;
  readonly image: () => MetadataImage;
  readonly cluster: () => Pick<Cluster, 'send'>;
  readonly replicaManager: Pick<ReplicaManager, 'partitions'>;
  /** `bucket.shutdown.timeout.ms`. */
  readonly timeoutMs: number;
  /** Starts an uploader in this broker. This uploader works without a metadata quorum. */
  readonly uploadAlone: () => void;
}

/**
 * The final upload before a broker stops. Some partitions will be unwritable without this broker. The broker rejects new records for these
 * partitions, and waits until the bucket has their existing records. The last running broker does this for all partitions, and then its
 * uploader releases the prefix. See docs/internals/bucket.md.
 */
export class LastUpload {
  readonly #options: LastUploadOptions;
  #isLast = false;
  #isAlone = false;

  constructor(options: LastUploadOptions) {
    this.#options = options;
  }

  /** One of {@link writeStates}. */
  get writeState(): number {
    if (!this.#isLast) return writeStates.open;
    const isSettled = (partition: Partition) =>
      !partition.hasWaitingProducers && partition.acknowledgedEndOffset <= maxOffset(partition.highWatermark, uploadedEndOf(partition));
    return this.#listClosed().every(isSettled) ? writeStates.closed : writeStates.draining;
  }

  /** Whether this broker refuses new records for a partition that it leads. */
  closes({ topic, index }: Partition): boolean {
    const { nodeId, image, configs } = this.#options;
    const state = image().topics.byName(topic)?.partitions[index];
    if (this.#isLast || state === undefined || state.leader === -1) return true;
    return state.isr.filter((id) => id !== nodeId).length < configs.minInsyncReplicas(image(), topic, index);
  }

  /** @returns a message about the records that were not uploaded; undefined if the bucket has all records */
  async run(): Promise<string | undefined> {
    const { clock, log } = this.#options;
    const progress = clock.every(progressIntervalMs, () => {
      const records = this.#countPending();
      if (records > 0) log.warn({ records }, `this broker stops when the bucket has its last ${pluralize(records, 'record')}`);
      else log.info({}, 'waiting for the last upload');
    });
    const response = await this.#uploadUntilDone().finally(() => progress.cancel());
    const records = this.#countPending();
    const reason = response === undefined ? 'the cluster has no controller' : response.problem || 'bucket.shutdown.timeout.ms has passed';
    // The last broker must upload a complete restore point, or release the bucket prefix. Without a release, a successor cluster would not
    // restore the last cut if that cut is incomplete.
    const lacksPoint = this.#isLast && !response?.isReleased && !response?.isAtPoint;
    if (records > 0 || lacksPoint) {
      const missing = records > 0 ? `${pluralize(records, 'record')} of this broker` : 'the newest changes';
      const problem = `the backup may lack ${missing}: ${reason}`;
      log.error({ records }, problem);
      return problem;
    }
    if (this.#isLast && response?.isReleased) log.info({}, 'the backup is complete, and the bucket is free for a successor');
    else if (this.#isLast) log.warn({}, `the backup has the records of this broker, but a successor must wait for the bucket: ${reason}`);
    if (this.#isLast && response?.isReleased) await this.#waitForPeers();
    return undefined;
  }

  /**
   * Waits until this controller has told the other brokers that the bucket prefix is released. The next controller may be unable to tell
   * them, because another cluster may already have taken over the prefix.
   */
  async #waitForPeers(): Promise<void> {
    const { clock, raft, nodeId } = this.#options;
    const deadline = clock.monotonic() + graceMs;
    while (raft.leader.leaderId === nodeId && clock.monotonic() < deadline && (await this.#askPeers()).includes('waiting'))
      await sleep(clock, pollIntervalMs);
  }

  /** @returns the last response of an uploader */
  async #uploadUntilDone(): Promise<Response | undefined> {
    const { clock } = this.#options;
    const deadline = clock.monotonic() + this.#options.timeoutMs;
    const isSafe = () => this.#countPending() === 0 && !this.#listClosed().some(({ hasWaitingProducers }) => hasWaitingProducers);
    for (let usefulAt = clock.monotonic(); ; await sleep(clock, pollIntervalMs)) {
      const peers = await this.#askPeers();
      this.#isLast ||= !peers.includes('stays');
      const wasSafe = isSafe();
      const timeoutMs = Math.min(deadline - clock.monotonic(), this.#isLast || !wasSafe ? Number.POSITIVE_INFINITY : graceMs);
      const response = await this.#requestUpload(Math.max(1, Math.ceil(timeoutMs)), peers);
      const now = clock.monotonic();
      if (response !== undefined && !wasSafe) usefulAt = now;
      // Wait until the controller has responded. Otherwise, this broker would still lead its partitions when it stops, and the last broker
      // could not release the prefix.
      const isDone = isSafe() && response !== undefined && (!this.#isLast || response.isReleased);
      if (isDone || response?.needsOperator || now >= Math.min(deadline, usefulAt + graceMs)) return response;
    }
  }

  /**
   * Asks the peers whether they are stopping. Each broker marks itself as stopping before it asks. So if all brokers stop at the same time,
   * at least one of them sees that it is the last.
   */
  #askPeers(): Promise<PeerState[]> {
    const { nodeId, image, cluster } = this.#options;
    const ask = async (id: number): Promise<PeerState> => {
      try {
        const { isStopping, isWaiting } = await cluster().send(
          id,
          awaitBackup,
          { brokerId: nodeId, timeoutMs: 0 },
          { timeoutMs: peerTimeoutMs },
        );
        return isWaiting ? 'waiting' : isStopping ? 'stopping' : 'stays';
      } catch (error) {
        ignoreError(error);
        return error instanceof NetworkError && error.code === 'ECONNREFUSED' ? 'gone' : 'silent';
      }
    };
    const peers = image()
      .brokers.all()
      .filter(({ id, fenced, inControlledShutdown }) => id !== nodeId && !fenced && !inControlledShutdown);
    return Promise.all(peers.map(({ id }) => ask(id)));
  }

  /**
   * Asks the controller for an upload. If that fails and this is the last running broker, it uploads by itself. It does not do so while a
   * peer is unresponsive, because that peer may lead all partitions by now.
   */
  async #requestUpload(timeoutMs: number, peers: readonly PeerState[]): Promise<Response | undefined> {
    const { nodeId, raft, cluster, uploadAlone } = this.#options;
    const ask = async (id: number) => {
      const options = { timeoutMs: timeoutMs + peerTimeoutMs, channel: 'last-upload' };
      const response = await cluster().send(id, awaitBackup, { brokerId: nodeId, timeoutMs }, options);
      return response.errorCode === 'NONE' ? response : undefined;
    };
    const { leaderId } = raft.leader;
    const leadsNobody = leaderId === nodeId && raft.voters.length > 1 && peers.every((peer) => peer === 'gone');
    const response = leaderId < 0 || leadsNobody || this.#isAlone ? undefined : await ask(leaderId).catch(ignoreError);
    if (response !== undefined || !this.#isLast || peers.includes('silent')) return response;
    if (!this.#isAlone) uploadAlone();
    this.#isAlone = true;
    return ask(nodeId).catch(ignoreError);
  }

  #listClosed(): Partition[] {
    return [...this.#options.replicaManager.partitions].filter((each) => (this.#isLast || each.leader !== undefined) && this.closes(each));
  }

  /**
   * Counts the acknowledged records that may not be in the bucket yet. Includes only the partitions that reject new records because this
   * broker is stopping.
   */
  #countPending(): number {
    return this.#listClosed().reduce((sum, each) => sum + Math.max(0, Number(each.acknowledgedEndOffset - uploadedEndOf(each))), 0);
  }
}

function uploadedEndOf({ log }: Partition): bigint {
  return maxOffset(log.uploaded?.endOffset ?? 0n, log.logStartOffset);
}
