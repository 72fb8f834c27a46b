/**
 * The key of the record with this value. Values have the form "producer:number:padding". Every eighth record has a key of its own, so
 * compaction must keep it. The others share five keys.
 */
export function keyOf(value: string): string {
  const [producer, number] = value.split(':', 2);
  return Number(number) % 8 === 0 ? `${producer}:${number}` : `shared-${Number(number) % 5}`;
}
