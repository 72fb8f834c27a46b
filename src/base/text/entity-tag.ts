/** Facts about the target of a change, by name, such as the id of a topic. Null means that there is no value. */
export type Facts = Readonly<Record<string, string | number | bigint | boolean | null>>;

/** Longer values are replaced by a hash, because a request's headers must stay small. */
const maxFactLength = 100;

/** Formats facts as an entity tag for the header If-Match, such as `"id=UfEFmR76&partitions=3"`. */
export function entityTagOf(facts: Facts): string {
  return `"${new URLSearchParams(Object.entries(facts).map(([name, value]): [string, string] => [name, formatFact(value)]))}"`;
}

/** Formats a fact for an entity tag. A long value becomes `#` and its 64-bit FNV-1a hash. */
export function formatFact(value: Facts[string]): string {
  const text = String(value ?? '');
  if (text.length <= maxFactLength) return text;
  let hash = 0xcbf29ce484222325n;
  for (const byte of new TextEncoder().encode(text)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return `#${hash.toString(16)}`;
}

/** Formats the committed offsets of a group as one fact, such as `orders-0:17,orders-1:4`. */
export function offsetsFact(offsets: readonly { topic: string; partition: number; currentOffset: Facts[string] }[]): string {
  const committed = offsets.filter(({ currentOffset }) => currentOffset !== null);
  return String(committed.map(({ topic, partition, currentOffset }) => `${topic}-${partition}:${currentOffset}`).sort());
}
