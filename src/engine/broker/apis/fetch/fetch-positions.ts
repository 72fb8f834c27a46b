import { nameOf } from '#client/metadata.ts';
import type { Clock } from '#platform';
import type { FetchingConsumer } from '#protocol/extensions/broker-report.ts';
import type { ClientConnection } from '#transport';
import { PartitionMap } from '#util';
import { type CachedPartition, type FetchedPartition, topicKeyOf } from './cached-partitions.ts';

/** Maximum number of stored fetch positions, about 10 MB. Further positions are not tracked. */
const defaultMaxPositions = 50_000;

interface Position {
  readonly name: string;
  readonly firstOffset: bigint;
  offset: bigint;
  limit: bigint;
  at: number;
}

interface Consumer {
  readonly clientId: string;
  /** The time by which the client's next fetch will be answered, if the client fetches again immediately. */
  dueAt: number;
  /** The fetch position in each partition. Uses the same partition keys as a fetch session. */
  readonly positions: PartitionMap<Position>;
}

type Connection = Pick<ClientConnection, 'remote' | 'onClose'>;

/**
 * Tracks the last fetch position of each open connection in each partition. A fetch request contains no group id, so group coordinators
 * must work out which positions belong to their members.
 */
export class FetchPositions {
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #consumers = new Map<Connection, Consumer>();
  #room: number;

  constructor(clock: Pick<Clock, 'monotonic'>, maxPositions = defaultMaxPositions) {
    this.#clock = clock;
    this.#room = maxPositions;
  }

  /**
   * Stores the fetch positions from a fetch response. Allocates memory only for the first fetch of a partition.
   * @param topicOf returns the name of a topic that was requested by its id
   */
  record(
    connection: Connection,
    { clientId, maxWaitMs }: { readonly clientId: string | null; readonly maxWaitMs: number },
    reads: ReadonlyMap<Pick<CachedPartition, 'requested'>, { readonly found: FetchedPartition }>,
    topicOf: (topicId: string) => string,
  ): void {
    const now = this.#clock.monotonic();
    const consumer = this.#consumers.get(connection) ?? this.#add(connection, clientId ?? '');
    if (!this.#consumers.has(connection)) return;
    consumer.dueAt = now + maxWaitMs;
    for (const [{ requested }, { found }] of reads) {
      if (found.errorCode !== 'NONE' || (found.preferredReadReplica ?? -1) >= 0) continue;
      const offset = requested.fetchOffset;
      const limit = found.records?.length ? found.highWatermark! : offset;
      const position = consumer.positions.get(topicKeyOf(requested), requested.partition);
      if (position !== undefined) {
        position.offset = offset;
        position.limit = limit;
        position.at = now;
      } else if (this.#room > 0) {
        this.#room--;
        const name = nameOf({ topic: requested.topic || topicOf(requested.topicId), partition: requested.partition });
        consumer.positions.set(topicKeyOf(requested), requested.partition, { name, firstOffset: offset, offset, limit, at: now });
      }
    }
  }

  /** @param names partitions as `topic-partition` */
  consumersOf(names: readonly string[]): FetchingConsumer[] {
    const now = this.#clock.monotonic();
    const wanted = new Set(names);
    return [...this.#consumers].flatMap(([{ remote }, { clientId, dueAt, positions }]) => {
      const fetches = [...positions.values()]
        .filter(({ name }) => wanted.has(name))
        .map(({ name, firstOffset, offset, limit, at }) => ({
          name,
          firstOffset: String(firstOffset),
          offset: String(offset),
          limit: String(limit),
          ageMs: now - at,
        }));
      return fetches.length === 0 ? [] : [{ clientId, host: remote.host, idleMs: Math.max(0, now - dueAt), fetches }];
    });
  }

  #add(connection: Connection, clientId: string): Consumer {
    const consumer: Consumer = { clientId, dueAt: 0, positions: new PartitionMap() };
    this.#consumers.set(connection, consumer);
    connection.onClose(() => {
      this.#consumers.delete(connection);
      this.#room += consumer.positions.size;
    });
    return consumer;
  }
}
