import { asKafkaError, KafkaError } from '#protocol';
import { CorruptLogError, type Log } from '#storage';
import type { SnapshotStore } from './snapshot-store.ts';
import type { RaftFetchResponse, RaftFetchSnapshotResponse, RaftResponse } from './types.ts';

/**
 * Maximum size of a fetch response. It is small, because each response must arrive within controller.quorum.fetch.timeout.ms, even over a
 * slow link.
 */
const maxFetchBytes = 256 * 1024;
const maxSnapshotChunkBytes = 256 * 1024;

export interface PendingRequestsOptions {
  readonly log: Log;
  readonly snapshots: SnapshotStore;
  /** Whether this node is still the leader in the given epoch. */
  readonly isLeader: (epoch: number) => boolean;
  /** Called when a read finds that the log is corrupt. The callback must make this node leave the quorum. */
  readonly onCorruption: (error: CorruptLogError) => void;
}

/**
 * Requests from other nodes that wait for a response. RaftNode decides what to respond; this class reads the records or the snapshot from
 * disk.
 */
export class PendingRequests {
  readonly #options: PendingRequestsOptions;
  readonly #waiting = new Map<number, { readonly resolve: (response: RaftResponse) => void; readonly reject: (error: Error) => void }>();
  #nextId = 1;

  constructor(options: PendingRequestsOptions) {
    this.#options = options;
  }

  /** Registers a request under a new id. Resolves with the response. */
  open<T extends RaftResponse>(begin: (requestId: number) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      const requestId = this.#nextId++;
      this.#waiting.set(requestId, { resolve: resolve as (response: RaftResponse) => void, reject });
      begin(requestId);
    });
  }

  respond(requestId: number, response: RaftResponse): void {
    const resolve = this.#waiting.get(requestId)?.resolve;
    this.#waiting.delete(requestId);
    if (resolve === undefined) return;
    if (response.type === 'fetch' && response.readFrom !== undefined) this.#respondWithRecords(resolve, response, response.readFrom);
    else if (response.type === 'fetchSnapshot' && response.readChunk === true) void this.#respondWithChunk(resolve, response);
    else resolve(response);
  }

  /** Rejects all requests, because this node has left the quorum. */
  rejectAll(): void {
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const { reject } of waiting) reject(new KafkaError('BROKER_NOT_AVAILABLE', 'This broker has left the metadata quorum.'));
  }

  #respondWithRecords(resolve: (response: RaftResponse) => void, response: RaftFetchResponse, readFrom: bigint): void {
    const { log, isLeader, onCorruption } = this.#options;
    const failed = (error: unknown) => {
      resolve({ ...response, error: asKafkaError(error).errorName });
      // A node with a corrupt log must not be the leader (R13). The log is repaired when the broker restarts.
      if (error instanceof CorruptLogError) onCorruption(error);
    };
    try {
      const read = log.read({ fetchOffset: readFrom, maxBytes: maxFetchBytes, upTo: log.logEndOffset });
      if (!(read instanceof Promise)) {
        resolve({ ...response, bytes: read.records });
        return;
      }
      // Check the leadership again after the read. In the meantime, this node may have lost leadership and truncated the log.
      read.then(
        ({ records: bytes }) =>
          resolve(isLeader(response.epoch) ? { ...response, bytes } : { ...response, error: 'NOT_LEADER_OR_FOLLOWER' }),
        failed,
      );
    } catch (error) {
      failed(error);
    }
  }

  async #respondWithChunk(resolve: (response: RaftResponse) => void, response: RaftFetchSnapshotResponse): Promise<void> {
    try {
      resolve({ ...response, ...(await this.#options.snapshots.readChunk(response.snapshot, response.position, maxSnapshotChunkBytes)) });
    } catch (error) {
      resolve({ ...response, error: asKafkaError(error).errorName });
    }
  }
}
