import { findSimilarNames } from '#metadata';

/** True if the client id matches a string or pattern. */
export function matchesClientId(clientId: string | null, pattern: string | RegExp): boolean {
  if (clientId === null) return false;
  return typeof pattern === 'string' ? clientId === pattern : pattern.test(clientId);
}

/** Suggests similar names, or lists some valid names. */
export function suggestNames(unknown: string, names: readonly string[]): string {
  const normalize = (name: string) => name.toLowerCase().replaceAll('_', '');
  const substrings = names.filter((name) => normalize(name).includes(normalize(unknown)) || normalize(unknown).includes(normalize(name)));
  const similar = [...new Set([...findSimilarNames(unknown, names), ...substrings])].slice(0, 3);
  return similar.length === 0 ? `Valid names include ${names.slice(0, 6).join(', ')}` : `Did you mean ${similar.join(' or ')}?`;
}
