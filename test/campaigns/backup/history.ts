/** What the clients of the backup campaign have seen, and the checks. All times are from `performance.now()`. */

/** The share groups of StreamsAndWorkers.java. */
export const shareGroups = ['steady', 'stuck'] as const;
export type ShareGroup = (typeof shareGroups)[number];

export const maxLossMs = 10_000;

export interface InputRecord {
  readonly sequence: number;
  /** Words, separated by spaces. */
  readonly line: string;
}

/** The history of a cluster and of the clusters that it was restored from. Each restored copy continues a `structuredClone` of it. */
export interface History {
  /** The input by its sequence number. It omits the records that an earlier restore has lost. */
  readonly input: Map<number, { readonly sentAt: number; acknowledgedAt?: number }>;
  nextSequence: number;
  readonly processed: Record<ShareGroup, Set<number>>;
  /** When the broker has confirmed that a group has accepted a record. */
  readonly confirmedAt: Record<ShareGroup, Map<number, number>>;
  /** The last restore point was taken after this time. */
  restoredAfter: number;
  /** Deliveries of records that a group has processed before. */
  redeliveries: number;
  readonly problems: string[];
}

export function emptyHistory(): History {
  return {
    input: new Map(),
    nextSequence: 0,
    processed: { steady: new Set(), stuck: new Set() },
    confirmedAt: { steady: new Map(), stuck: new Map() },
    restoredAfter: Number.NEGATIVE_INFINITY,
    redeliveries: 0,
    problems: [],
  };
}

/**
 * Compares the input of a restored cluster with the acknowledged input, and removes the lost records from the history.
 * @returns `lossMs`: the time from the acknowledgement of the oldest lost record to the kill
 */
export function applyRestore(history: History, restored: readonly InputRecord[], killedAt: number): { lost: number; lossMs: number } {
  const { input, confirmedAt, problems } = history;
  const kept = new Set<number>();
  for (const { sequence } of restored) {
    if (!input.has(sequence) || kept.has(sequence)) problems.push(`input ${sequence} was restored twice, or should not exist`);
    kept.add(sequence);
    history.restoredAfter = Math.max(history.restoredAfter, input.get(sequence)?.sentAt ?? Number.NEGATIVE_INFINITY);
  }
  let [lost, lossMs] = [0, 0];
  for (const [sequence, { acknowledgedAt }] of input) {
    if (kept.has(sequence)) continue;
    input.delete(sequence);
    if (acknowledgedAt === undefined) continue;
    if (acknowledgedAt < history.restoredAfter) problems.push(`input ${sequence} is missing, although later input was restored`);
    lost++;
    lossMs = Math.max(lossMs, killedAt - acknowledgedAt);
  }
  if (lossMs > maxLossMs) problems.push(`the last ${(lossMs / 1000).toFixed(1)} s of acknowledged input are missing`);
  for (const times of Object.values(confirmedAt))
    for (const [sequence, at] of times) if (at >= history.restoredAfter) times.delete(sequence);
  history.redeliveries = 0;
  return { lost, lossMs };
}

/** A share group may get a record again, unless its acknowledgement is older than the restore point. */
export function noteDelivery(history: History, group: ShareGroup, sequence: number): void {
  if (history.processed[group].has(sequence)) history.redeliveries++;
  history.processed[group].add(sequence);
  if ((history.confirmedAt[group].get(sequence) ?? Number.POSITIVE_INFINITY) < history.restoredAfter)
    history.problems.push(`group ${group} got input ${sequence} again, although it had accepted it before the restore point`);
}

/** Describes what Kafka Streams and the share groups have not processed yet. @param counts the committed output for each word */
export function findUnprocessed(history: History, input: readonly InputRecord[], counts: ReadonlyMap<string, readonly number[]>): string[] {
  const uncounted = [...countWords(input)].filter(([word, count]) => (counts.get(word)?.length ?? 0) < count).map(([word]) => word);
  const skipped = (group: ShareGroup) =>
    input.map(({ sequence }) => sequence).filter((sequence) => !history.processed[group].has(sequence));
  return [{ reader: 'Kafka Streams', left: uncounted }, ...shareGroups.map((group) => ({ reader: `group ${group}`, left: skipped(group) }))]
    .filter(({ left }) => left.length > 0)
    .map(({ reader, left }) => `${reader} has not processed ${left.slice(0, 10).join(', ')} (${left.length} in total)`);
}

/** The counts of each word must be 1, 2, 3 and so on, and never more than the input has. Read the input after the output. */
export function findWrongCounts(input: readonly InputRecord[], counts: ReadonlyMap<string, readonly number[]>): string[] {
  const expected = countWords(input);
  return [...counts].flatMap(([word, found]) => {
    const wrong = found.findIndex((count, index) => count !== index + 1);
    if (wrong >= 0) return `output ${wrong + 1} for the word ${word} has the count ${found[wrong]}`;
    const inInput = expected.get(word) ?? 0;
    return found.length > inInput ? `the word ${word} was counted ${found.length} times, but the input has it ${inInput} times` : [];
  });
}

function countWords(input: readonly InputRecord[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { line } of input) for (const word of line.split(' ')) counts.set(word, (counts.get(word) ?? 0) + 1);
  return counts;
}
