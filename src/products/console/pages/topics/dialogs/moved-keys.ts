/**
 * Returns the fraction of keys that map to a different partition after the partition count changes. Producers choose the partition as the
 * hash of the key modulo the partition count.
 */
export function shareOfMovedKeys(before: number, after: number): number {
  // The mapping from old to new partition repeats with a period: the least common multiple of the two partition counts. Within one period,
  // only the hashes that are smaller than both counts keep their partition.
  const leastCommonMultiple = (before * after) / greatestCommonDivisor(before, after);
  return 1 - Math.min(before, after) / leastCommonMultiple;
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b);
}
