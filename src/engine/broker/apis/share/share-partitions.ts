import {
  type AcquiredRecords,
  type DeliveryConfig,
  partitionBytes,
  SharePartition,
  type SharePartitionKey,
  StateMemory,
} from '#coordinators';
import type { EffectiveConfigs, MetadataImage } from '#metadata';
import { backoffs, type Clock, type Logger, LogLimiter } from '#platform';
import type { Partition } from '#replication';
import { parseDuration } from '#text';
import { idKey } from '#util';
import type { DeadLetterTopics } from './dead-letter-topics.ts';
import { clientErrorOf, OpenSharePartition } from './open-share-partition.ts';
import { RememberedWaits } from './remembered-waits.ts';
import type { ShareStateClient } from './share-state-client.ts';

export interface SharePartitionsOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  readonly image: () => MetadataImage;
  readonly states: ShareStateClient;
  readonly deadLetters: DeadLetterTopics;
  /** Memory limit for the state of all groups. No limit if undefined. */
  readonly memory?: StateMemory | undefined;
}

const deadLetterReadBytes = 256 * 1024;

interface Opening {
  readonly leaderEpoch: number;
  readonly partition: Promise<OpenSharePartition>;
  /** The resolved value of `partition`. Undefined until the state has been read. */
  opened?: OpenSharePartition;
}

/** The partitions that share groups read from this broker. Opens a partition on the first fetch of a group. */
export class SharePartitions {
  readonly #options: SharePartitionsOptions;
  readonly #open = new Map<string, Opening>();
  readonly #waits = new RememberedWaits();
  readonly #givenUpLines: LogLimiter;

  constructor(options: SharePartitionsOptions) {
    this.#options = options;
    this.#givenUpLines = new LogLimiter(options.clock, { linesPerKey: 100 });
  }

  /**
   * Opens a partition for a share group. Reads its state from the share coordinator.
   * @param partition a partition that this broker leads
   * @param backsOff see `ShareGroupMember.backsOff`
   * @returns the partition itself if it is already open
   * @throws KafkaError
   */
  open(groupId: string, partition: Partition, backsOff: boolean): OpenSharePartition | Promise<OpenSharePartition> {
    const key = { groupId, topicId: partition.topicId, partition: partition.index };
    const name = nameOf(key);
    const { epoch: leaderEpoch } = partition.leader!;
    const known = this.#open.get(name);
    if (known?.leaderEpoch === leaderEpoch) return known.opened ?? known.partition;
    if (known !== undefined) this.#close(name, known);
    const opening: Opening = { leaderEpoch, partition: this.#read(key, leaderEpoch, partition, backsOff) };
    this.#open.set(name, opening);
    opening.partition.then(
      (opened) => {
        opening.opened = opened;
      },
      () => this.#forget(name, opening),
    );
    return opening.partition;
  }

  /**
   * Returns the share partition if the group has opened it in the current leader epoch. Otherwise returns undefined: no member then holds
   * record locks.
   */
  findCurrent(groupId: string, { topicId, index, leader }: Partition): Promise<OpenSharePartition> | undefined {
    const opening = this.#open.get(nameOf({ groupId, topicId, partition: index }));
    return opening?.leaderEpoch === leader?.epoch ? opening?.partition : undefined;
  }

  /** Returns the partition if a group has opened it. */
  find(key: SharePartitionKey): Promise<OpenSharePartition> | undefined {
    return this.#open.get(nameOf(key))?.partition;
  }

  /** Closes a partition, unless it has been reopened since. The next fetch reads its state again. */
  closeUnused(key: SharePartitionKey, opened: OpenSharePartition): void {
    const opening = this.#open.get(nameOf(key));
    if (opening?.opened !== opened) return;
    this.#waits.set(nameOf(key), opened.leaderEpoch, opened.waits);
    this.#close(nameOf(key), opening);
  }

  close(): void {
    for (const [name, opening] of this.#open) this.#close(name, opening);
  }

  async #read(key: SharePartitionKey, leaderEpoch: number, partition: Partition, backsOff: boolean): Promise<OpenSharePartition> {
    const { clock, states, deadLetters, memory = new StateMemory() } = this.#options;
    memory.checkRoom(partitionBytes, true);
    const { stateEpoch, startOffset, batches } = await this.#readState(key, leaderEpoch, partition).catch((error: unknown) => {
      throw clientErrorOf(error);
    });
    const isNew = startOffset === -1n;
    const start = isNew ? await this.#initialOffset(key.groupId, partition) : startOffset;
    const state = new SharePartition({ startOffset: start, batches });
    state.restoreWaits(this.#waits.get(nameOf(key), leaderEpoch), this.#configOf(key.groupId, backsOff), clock.monotonic());
    const opened: OpenSharePartition = new OpenSharePartition({
      key,
      partition: state,
      stateEpoch,
      leaderEpoch,
      clock,
      states,
      memory,
      config: (memberBacksOff) => this.#configOf(key.groupId, memberBacksOff),
      onGivenUp: (records) => this.#logGivenUp(key.groupId, partition, records),
      writeDeadLetters: (letters, isActive) =>
        deadLetters.write({
          key,
          letters,
          isActive,
          read: async (fetchOffset) => {
            const options = { fetchOffset, maxBytes: deadLetterReadBytes, atLeastOne: true, isolationLevel: 'read_uncommitted' } as const;
            for (;;) {
              const { records, download } = await partition.read(options);
              if (download === undefined) return records;
              await download;
            }
          },
        }),
      onFenced: () => this.closeUnused(key, opened),
    });
    try {
      // Save the start offset now. If the group starts at the latest offset, a new leader could otherwise choose a different start offset.
      if (isNew) await opened.saveStart();
    } catch (error) {
      opened.close();
      throw error;
    }
    return opened;
  }

  /**
   * Reads the state of a share partition. The stored offsets can be beyond the end of the log, for example after an unclean leader
   * election. The group then continues at the end of the log, so that it does not skip the new records that reuse those offsets.
   */
  async #readState(
    key: SharePartitionKey,
    leaderEpoch: number,
    { log }: Partition,
  ): Promise<Awaited<ReturnType<ShareStateClient['read']>>> {
    const { states } = this.#options;
    const state = await states.read(key, leaderEpoch);
    const { logEndOffset } = log;
    if (state.startOffset <= logEndOffset && state.batches.every(({ lastOffset }) => lastOffset < logEndOffset)) return state;
    const startOffset = state.startOffset < logEndOffset ? state.startOffset : logEndOffset;
    await states.initialize(key, { stateEpoch: state.stateEpoch + 1, startOffset });
    return states.read(key, leaderEpoch);
  }

  /** Finds the first offset of a new group by its share.auto.offset.reset. */
  async #initialOffset(groupId: string, partition: Partition): Promise<bigint> {
    const reset = this.#options.configs.group(this.#options.image(), groupId, 'share.auto.offset.reset');
    if (reset === 'earliest') return partition.logStartOffset;
    const durationMs = parseDuration(reset.replace('by_duration:', ''));
    if (durationMs === undefined) return partition.highWatermark;
    const found = await partition.offsetForTimestamp(BigInt(this.#options.clock.now() - durationMs));
    return found === undefined || found.offset > partition.highWatermark ? partition.highWatermark : found.offset;
  }

  #logGivenUp(groupId: string, { topic, index: partition }: Partition, records: AcquiredRecords): void {
    const { log } = this.#options;
    const { hasDeadLetterTopic } = this.#configOf(groupId);
    const message = `share group has given up records after their last delivery, and ${hasDeadLetterTopic ? 'writes them to its' : 'has no'} dead-letter topic`;
    if (this.#givenUpLines.admit('', (notice) => log.warn({}, `${message} (${notice})`)))
      log.warn({ groupId, topic, partition, ...records }, message);
  }

  #configOf(groupId: string, backsOff = false): DeliveryConfig {
    const { configs, image } = this.#options;
    const read = configs.ofGroup(image(), groupId);
    const initialMs = read('share.retry.backoff.ms');
    const maxMs = read('share.retry.backoff.max.ms');
    const own = image().configs.of('group', groupId);
    const jobBackoff = { ...backoffs.job, ...(own.has('share.retry.backoff.max.ms') && { maxMs }) };
    return {
      lockDurationMs: read('share.record.lock.duration.ms'),
      deliveryCountLimit: read('share.delivery.count.limit'),
      maxRecordLocks: read('share.partition.max.record.locks'),
      mayRenew: read('share.renew.acknowledge.enable'),
      hasDeadLetterTopic: read('errors.deadletterqueue.topic.name') !== '',
      retryBackoff: backsOff && !own.has('share.retry.backoff.ms') ? jobBackoff : { initialMs, maxMs: Math.max(initialMs, maxMs) },
    };
  }

  #close(name: string, opening: Opening): void {
    this.#forget(name, opening);
    opening.partition.then(
      (partition) => partition.close(),
      () => {},
    );
  }

  #forget(name: string, opening: Opening): void {
    if (this.#open.get(name) === opening) this.#open.delete(name);
  }
}

function nameOf({ groupId, topicId, partition }: SharePartitionKey): string {
  return `${topicId}:${partition}:${idKey(groupId)}`;
}
