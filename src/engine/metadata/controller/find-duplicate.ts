/** Returns the first value that a list contains twice, so that an error message can name it; undefined if all values differ. */
export function findDuplicate<T>(values: Iterable<T>): T | undefined {
  const seen = new Set<T>();
  for (const value of values) {
    if (seen.has(value)) return value;
    seen.add(value);
  }
  return undefined;
}
