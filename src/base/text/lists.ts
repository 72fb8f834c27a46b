/** Splits a setting that is a list. Trims each element, and omits empty ones. */
export function splitList(text: string | null | undefined, separator = ','): string[] {
  return (text ?? '')
    .split(separator)
    .map((part) => part.trim())
    .filter((part) => part !== '');
}

/** Lists broker ids in words: "broker 1", "brokers 1 and 2", "brokers 1, 2 and 3". */
export function formatBrokerIds(ids: readonly number[]): string {
  return ids.length === 1 ? `broker ${ids[0]}` : `brokers ${ids.slice(0, -1).join(', ')} and ${ids.at(-1)}`;
}

/** Compares two values for `sort`, in ascending order. Texts are compared by code units, so the order does not depend on the locale. */
export function ascending<Value extends string | number>(a: Value, b: Value): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Splits a list into parts of at most `size` elements. */
export function chunksOf<Element>(list: readonly Element[], size: number): Element[][] {
  return Array.from({ length: Math.ceil(list.length / size) }, (_, index) => list.slice(index * size, (index + 1) * size));
}

/** Rotates a list: the result starts with the element at the given index, and ends with the elements before that index. */
export function rotate<Element>(list: readonly Element[], first: number): Element[] {
  return [...list.slice(first), ...list.slice(0, first)];
}

/** Whether two lists have identical elements in the same order. */
export function isSameList<Element>(a: readonly Element[], b: readonly Element[]): boolean {
  return a.length === b.length && a.every((value, index) => value === b[index]);
}
