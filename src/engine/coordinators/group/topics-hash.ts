import type { TopicsImage } from './decision-builder.ts';

/** Hashes the name, id and partition count of topics. Returns zero if none of the topics exist. */
export function hashTopics(names: Iterable<string>, topics: TopicsImage): bigint {
  const known = [...new Set(names)].sort().flatMap((name) => topics.byName(name) ?? []);
  return known.length === 0 ? 0n : hashText(known.map(({ name, id, partitions }) => `${name} ${id} ${partitions.length}`).join());
}

/** Hashes a string (64-bit FNV-1a). */
export function hashText(text: string): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of Buffer.from(text)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return BigInt.asIntN(64, hash);
}
