import { suggestName } from '#init';

/** True if the client id matches a string or pattern. */
export function matchesClientId(clientId: string | null, pattern: string | RegExp): boolean {
  if (clientId === null) return false;
  return typeof pattern === 'string' ? clientId === pattern : pattern.test(clientId);
}

/** Suggests similar names, or lists some valid names. */
export function suggestNames(unknown: string, names: readonly string[]): string {
  if (names.length === 0) return 'Remove it';
  return suggestName(unknown, names, `Valid names include ${names.slice(0, 6).join(', ')}`);
}
