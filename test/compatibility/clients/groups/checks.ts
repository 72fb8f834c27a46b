import type { GroupEvent } from './history.ts';

/** Finds values that no group member received (G9). */
export function findUndeliveredValues(events: readonly GroupEvent[], values: Iterable<string>): string[] {
  const seen = new Set(events.map((event) => (event.type === 'record' ? event.value : undefined)));
  return [...values].filter((value) => !seen.has(value));
}

/**
 * Finds partitions that two members own in the same group generation (G1). If a client does not report generations, finds partitions that
 * two members own at the same time.
 */
export function findPartitionsWithTwoOwners(events: readonly GroupEvent[]): string[] {
  const problems: string[] = [];
  const ofGeneration = new Map<string, string>();
  const now = new Map<number, string>();
  for (const event of sortByTime(events)) {
    if (event.type === 'ended' || event.type === 'revoked' || event.type === 'assigned')
      for (const [partition, owner] of now)
        if (owner === event.member && (event.type !== 'revoked' || event.partitions.includes(partition))) now.delete(partition);
    if (event.type !== 'assigned') continue;
    for (const partition of event.partitions) {
      const key = `partition ${partition} in generation ${event.generation}`;
      const other = event.generation === undefined ? now.get(partition) : ofGeneration.get(key);
      if (other !== undefined && other !== event.member) problems.push(`${other} and ${event.member} both own ${key}, at ${event.at}`);
      if (event.generation === undefined) now.set(partition, event.member);
      else ofGeneration.set(key, event.member);
    }
  }
  return problems;
}

/** Finds offset commits that skip a record which no group member had received before the commit (G9). */
export function findCommitsAboveUnreadRecords(events: readonly GroupEvent[]): string[] {
  const problems: string[] = [];
  const seen = new Map<number, Set<number>>();
  for (const event of sortByTime(events)) {
    if (event.type === 'record') seen.set(event.partition, (seen.get(event.partition) ?? new Set()).add(event.offset));
    if (event.type !== 'committed') continue;
    for (let offset = 0; offset < event.offset; offset++)
      if (!seen.get(event.partition)?.has(offset))
        problems.push(`${event.member}: ${event.offset} of partition ${event.partition} is committed, but no member has read ${offset}`);
  }
  return problems;
}

/** Finds group members that started to read a partition below its committed offset (G3). */
export function findStartsBelowCommittedOffset(events: readonly GroupEvent[]): string[] {
  const problems: string[] = [];
  const committed = new Map<number, number>();
  const owned = new Map<string, ReadonlySet<number>>();
  /**
   * By member and partition: the committed offset when the partition was assigned to the member. Deleted when the member reads its first
   * record of the partition.
   */
  const committedAtStart = new Map<string, number>();
  for (const event of sortByTime(events)) {
    const { member, type } = event;
    const had = owned.get(member) ?? new Set();
    if (type === 'committed') committed.set(event.partition, Math.max(committed.get(event.partition) ?? 0, event.offset));
    if (type === 'revoked') owned.set(member, new Set([...had].filter((partition) => !event.partitions.includes(partition))));
    if (type === 'assigned') {
      for (const partition of event.partitions)
        if (!had.has(partition)) committedAtStart.set(`${member} ${partition}`, committed.get(partition) ?? 0);
      owned.set(member, new Set(event.partitions));
    }
    if (type !== 'record') continue;
    const key = `${member} ${event.partition}`;
    if (event.offset < (committedAtStart.get(key) ?? 0))
      problems.push(
        `${member} starts at ${event.offset} of partition ${event.partition}, below the committed offset ${committedAtStart.get(key)}`,
      );
    committedAtStart.delete(key);
  }
  return problems;
}

/** Finds committed offsets that decreased (G3). Only checks the events of `observer`, which polls the committed offsets. */
export function findDecreasingCommits(events: readonly GroupEvent[], observer: string): string[] {
  const problems: string[] = [];
  const last = new Map<number, number>();
  for (const event of events) {
    if (event.type !== 'committed' || event.member !== observer) continue;
    const before = last.get(event.partition) ?? 0;
    if (event.offset < before) problems.push(`partition ${event.partition}: ${event.offset} is committed after ${before}`);
    last.set(event.partition, event.offset);
  }
  return problems;
}

/** Returns the group member that last owned each partition. */
export function findCurrentOwners(events: readonly GroupEvent[]): Map<number, string> {
  const found = new Map<number, string>();
  for (const event of sortByTime(events)) {
    if (event.type !== 'assigned' && event.type !== 'revoked' && event.type !== 'ended') continue;
    for (const [partition, owner] of found)
      if (owner === event.member && (event.type !== 'revoked' || event.partitions.includes(partition))) found.delete(partition);
    if (event.type === 'assigned') for (const partition of event.partitions) found.set(partition, event.member);
  }
  return found;
}

/** Sorts events by time. Events in the same millisecond keep their order, because each member reports its own events in order. */
function sortByTime(events: readonly GroupEvent[]): GroupEvent[] {
  return events.toSorted((a, b) => a.at - b.at);
}
