/** Computes Java's String.hashCode, which Kafka uses to select coordinators. */
export function javaHashCode(text: string): number {
  let hash = 0;
  for (let index = 0; index < text.length; index++) hash = (Math.imul(hash, 31) + text.charCodeAt(index)) | 0;
  return hash;
}

/**
 * Sorts items in the iteration order of Java's HashMap. Some responses of Apache Kafka list their items in this order. Items in the same
 * hash bucket keep their input order, whereas in Java, their order depends on the history of the map.
 * @param minBuckets initial capacity of the map, a power of two
 */
export function inJavaMapOrder<Item>(items: readonly Item[], hashOf: (item: Item) => number, minBuckets = 1): Item[] {
  let buckets = minBuckets;
  while (items.length > buckets * 0.75) buckets *= 2;
  return items
    .map((item) => {
      const hash = hashOf(item);
      return { item, bucket: (hash ^ (hash >>> 16)) & (buckets - 1) };
    })
    .sort((a, b) => a.bucket - b.bucket)
    .map(({ item }) => item);
}
