const maxLength = 200;

/** Shortens client text that is kept in memory. The result is a copy, because a substring would keep the whole string in memory. */
export function shortText(text: string): string {
  return text.length <= maxLength ? text : `${Buffer.from(text.slice(0, maxLength)).toString()}...`;
}
