/** The share of keys whose partition changes with the number of partitions, because producers use the hash of the key modulo this number. */
export function shareOfMovedKeys(before: number, after: number): number {
  // The remainders repeat after the least common multiple. Up to there, a hash keeps its partition only if it is below both numbers of
  // partitions.
  const leastCommonMultiple = (before * after) / greatestCommonDivisor(before, after);
  return 1 - Math.min(before, after) / leastCommonMultiple;
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b);
}
