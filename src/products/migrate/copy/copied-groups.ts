import { commitAsNonMember } from '#admin';
import {
  type Cluster,
  committedOffsets,
  findOffsetsOrThrow,
  type KnownTopic,
  latestTimestamp,
  type OffsetToCommit,
  type ReadRange,
  TopicReader,
} from '#client';
import { KafkaError } from '#protocol';

/** A topic in one of the two clusters. */
export interface Side {
  readonly cluster: Cluster;
  readonly topic: KnownTopic;
}

/**
 * The offsets of the same record in the source topic and in the target topic. At the end of the copied range, that record is the next
 * record to copy.
 */
interface Match {
  readonly source: bigint;
  readonly target: bigint;
}

export interface CopiedGroupsOptions {
  readonly source: Side;
  readonly target: Side;
  /** The groups whose committed offsets to copy. */
  readonly groups: readonly string[];
  note(line: string): void;
}

/**
 * Copies the committed offsets of consumer groups, so that their consumers can resume at the same record in the target cluster. A record
 * has different offsets in the two clusters. To translate a committed offset, this class starts at a record for which both offsets are
 * known, and counts the records from there.
 */
export class CopiedGroups {
  readonly #options: CopiedGroupsOptions;
  readonly #groups: Set<string>;
  /** The source and target offsets up to which the topic has been copied, by partition. */
  #ends = new Map<number, Match>();
  /**
   * The last committed offset that was copied, by group and partition. Committed offsets usually advance, so the next translation starts
   * counting records here.
   */
  readonly #copied = new Map<string, Match>();

  constructor(options: CopiedGroupsOptions) {
    this.#options = options;
    this.#groups = new Set(options.groups);
  }

  /**
   * Remembers the progress of the copy. Call this after each commit of the copy, before more records are added.
   * @param positions the next offset to copy, by partition
   */
  async rememberProgress(positions: ReadonlyMap<number, bigint>): Promise<void> {
    if (this.#groups.size === 0) return;
    const { cluster, topic } = this.#options.target;
    const partitions = Array.from(positions.keys(), (partition) => ({ topic: topic.name, partition }));
    const ends = await findOffsetsOrThrow(cluster, partitions, latestTimestamp);
    this.#ends = new Map(
      partitions.map(({ partition }, index) => [partition, { source: positions.get(partition)!, target: ends[index]!.offset }]),
    );
  }

  /**
   * Copies the committed offsets that have advanced. Stops copying the offsets of a group once the group has members in the target cluster.
   */
  async copy(): Promise<void> {
    const { source, target, note } = this.#options;
    for (const group of this.#groups) {
      const present = new Map((await offsetsOf(target, group)).map(({ partition, offset }) => [partition, offset]));
      const advanced: OffsetToCommit[] = [];
      for (const { partition, offset: committed, metadata } of await offsetsOf(source, group)) {
        const offset = await this.#translate(group, partition, committed);
        if (offset !== undefined && offset > (present.get(partition) ?? -1n))
          advanced.push({ topic: target.topic.name, partition, offset, metadata });
      }
      if (advanced.length === 0) continue;
      try {
        await commitAsNonMember(target.cluster, group, advanced);
      } catch (error) {
        if (!(error instanceof KafkaError && error.errorName === 'NON_EMPTY_GROUP')) throw error;
        note(`Group ${group} has members in the target cluster. Its offsets are no longer copied.`);
        this.#groups.delete(group);
      }
    }
  }

  /** Finds the target offset of the record at a source offset. Undefined before the first commit of the copy. */
  async #translate(group: string, partition: number, source: bigint): Promise<bigint | undefined> {
    const end = this.#ends.get(partition);
    if (end === undefined) return undefined;
    const key = `${partition} ${group}`;
    const known = this.#copied.get(key);
    // If the group's offset is beyond the copied records, use the end of the copy. The translated offset becomes exact once the copy has
    // caught up.
    if (source >= end.source) return end.target;
    const target =
      known !== undefined && known.source <= source
        ? await this.#countOn(partition, known, source)
        : await this.#countBack(partition, end, source);
    this.#copied.set(key, { source, target });
    return target;
  }

  async #countOn(partition: number, from: Match, source: bigint): Promise<bigint> {
    if (source === from.source) return from.target;
    const passed = await countRecords(this.#options.source, { partition, from: from.source, until: source });
    return skipRecords(this.#options.target, { partition, from: from.target, until: this.#ends.get(partition)!.target }, passed);
  }

  /**
   * Translates a source offset to a target offset by counting records back from the end of the copy. The target offset is followed by as
   * many records as the source offset.
   */
  async #countBack(partition: number, end: Match, source: bigint): Promise<bigint> {
    const wanted = await countRecords(this.#options.source, { partition, from: source, until: end.source });
    // Extend the range backwards until it has enough records. It may have fewer records than offsets, because transaction markers have
    // offsets too.
    for (let from = end.target - BigInt(wanted); ;) {
      const start = from < 0n ? 0n : from;
      const range = { partition, from: start, until: end.target };
      const found = await countRecords(this.#options.target, range);
      if (found >= wanted || start === 0n) return skipRecords(this.#options.target, range, Math.max(0, found - wanted));
      from = start - BigInt(wanted - found);
    }
  }
}

/** The committed offsets of a group in the topic. */
async function offsetsOf({ cluster, topic }: Side, group: string) {
  return (await committedOffsets(cluster, group)).filter((committed) => committed.topic === topic.name);
}

type BoundedRange = Required<ReadRange> & { readonly until: bigint };

async function countRecords(side: Side, range: BoundedRange): Promise<number> {
  let count = 0;
  await read(side, range, (offsets) => {
    count += offsets.length;
    return true;
  });
  return count;
}

/** Skips `count` records, and returns the offset of the next record. Returns the end of the range if no record is left. */
async function skipRecords(side: Side, range: BoundedRange, count: number): Promise<bigint> {
  let remaining = count;
  let found = range.until;
  await read(side, range, (offsets) => {
    const next = offsets[remaining];
    if (next !== undefined) found = next;
    remaining -= offsets.length;
    return next === undefined;
  });
  return found;
}

/** Reads the offsets of all committed records in a range. @param handle returns whether to continue */
async function read({ cluster, topic }: Side, range: BoundedRange, handle: (offsets: readonly bigint[]) => boolean): Promise<void> {
  if (range.from >= range.until) return;
  let isDone = false;
  const reader = new TopicReader({
    cluster,
    topic,
    ranges: [range],
    isolation: 'read_committed',
    note: () => {},
    deliver: async (_, { records }) => {
      const offsets = records.map(({ offset }) => offset).filter((offset) => offset >= range.from && offset < range.until);
      // Ignore further batches once `handle` has returned false. A stopped reader may still deliver batches that it has already fetched.
      if (isDone || handle(offsets)) return;
      isDone = true;
      reader.stop();
    },
  });
  await reader.run();
}
