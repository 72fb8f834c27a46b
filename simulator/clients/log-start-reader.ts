import { type Address, sleep } from '#platform';
import type { ErrorName } from '#protocol';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import type { RecordHistory } from '../checkers/record-history.ts';
import { Violation } from '../violation.ts';
import { fetchRecords } from './fetching.ts';
import type { SimulatedClient } from './simulated-client.ts';

/** A broker reads ahead only after a read of at least 64 KiB, and only if its memory has room for the whole next read. */
const fetchSizes = [10_000, 80_000, 80_000, 120_000];
/** Errors that blame the broker's files or code. KAFKA_STORAGE_ERROR does not: a log may be closed during a read. */
const storageErrors = new Set<ErrorName>(['CORRUPT_MESSAGE', 'UNKNOWN_SERVER_ERROR']);

/**
 * A consumer that reads the oldest records of a leader or follower again and again, while they are deleted and compacted. It must get
 * the right records, or OFFSET_OUT_OF_RANGE if they are below the log start offset (S11). Use it only if no disk fails.
 */
export class LogStartReader {
  readonly #client: SimulatedClient;
  readonly #history: RecordHistory;

  constructor(client: SimulatedClient, history: RecordHistory) {
    this.#client = client;
    this.#history = history;
  }

  async run(topics: () => readonly string[]): Promise<void> {
    while (!this.#client.isStopped) {
      const names = topics();
      if (names.length > 0) await this.#readOldest(this.#client.chooseOne(names));
      await this.#client.pauseRandomly();
    }
  }

  async #readOldest(topic: string): Promise<void> {
    const client = this.#client;
    const found = await client.findTopic(topic);
    if (found === undefined) return;
    const { topicId } = found;
    const partition = client.random.below(found.partitions.length);
    const { leader, replicas } = found.partitions[partition]!;
    const broker = client.random.below(3) === 0 && replicas.length > 0 ? client.chooseOne(replicas) : leader;
    if (broker === undefined) return;
    if (client.random.below(5) === 0) await this.#searchOldest(broker, topic, partition);
    const at = { topicId, partition, rackId: 'elsewhere', maxBytes: client.chooseOne(fetchSizes) };
    let fetchOffset = 0n;
    for (let fetches = 2 + client.random.below(3); fetches > 0 && !client.isStopped; fetches--) {
      const result = await fetchRecords(client, this.#history, broker, { ...at, fetchOffset });
      if (result === undefined) return;
      const { errorCode, logStartOffset, highWatermark } = result;
      const what = `${broker.host}: a fetch of ${topic}-${partition}@${fetchOffset}`;
      assertNoStorageError(what, errorCode);
      if (errorCode === 'OFFSET_OUT_OF_RANGE' && logStartOffset <= fetchOffset && fetchOffset < highWatermark)
        throw new Violation('S11', `${what} is out of range, but the log has the offsets from ${logStartOffset} to ${highWatermark}`);
      if (errorCode !== 'NONE' && errorCode !== 'OFFSET_OUT_OF_RANGE') return;
      for (const { offset, value } of result.records) this.#history.recordRead(topicId, partition, offset, value);
      fetchOffset = result.nextOffset > logStartOffset ? result.nextOffset : logStartOffset;
      if (client.random.below(2) === 0) await sleep(client.clock, client.random.below(50));
    }
  }

  /** Searches the first record by its timestamp, which also reads the oldest segment. */
  async #searchOldest(broker: Address, name: string, partitionIndex: number): Promise<void> {
    const topics = [{ name, partitions: [{ partitionIndex, timestamp: 0n }] }];
    const response = await this.#client.send(broker, listOffsets, { replicaId: -1, topics });
    assertNoStorageError(`${broker.host}: a search in ${name}-${partitionIndex}`, response?.topics[0]?.partitions[0]?.errorCode ?? 'NONE');
  }
}

function assertNoStorageError(what: string, errorCode: ErrorName): void {
  if (storageErrors.has(errorCode)) throw new Violation('L5', `${what} fails with ${errorCode}, although the log is intact`);
}
