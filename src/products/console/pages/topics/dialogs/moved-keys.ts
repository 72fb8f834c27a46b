/**
 * Returns the fraction of keys that map to a different partition after the partition count changes. Producers choose the partition as the
 * hash of the key modulo the partition count.
 */
export function shareOfMovedKeys(before: number, after: number): number {
  // The pairs of old and new partition repeat after the least common multiple of the two partition counts. Below that multiple, a hash
  // keeps its partition only if the hash is smaller than both counts.
  const leastCommonMultiple = (before * after) / greatestCommonDivisor(before, after);
  return 1 - Math.min(before, after) / leastCommonMultiple;
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b);
}
