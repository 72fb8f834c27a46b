import { findSimilarNames } from '#text';

/** The error message for an unknown topic. It suggests similar names, or lists existing topics. */
export function topicNotFoundMessage(name: string, names: readonly string[]): string {
  return notFoundMessage('topic', name, names);
}

/** The error message for an unknown topic, group, user, subject or transactional id. It suggests similar names, or lists existing ones. */
export function notFoundMessage(
  kind: 'topic' | 'group' | 'user' | 'subject' | 'transactional id',
  name: string,
  names: readonly string[],
): string {
  const problem = `${kind[0]!.toUpperCase()}${kind.slice(1)} "${name}" does not exist.`;
  const similar = findSimilarNames(name, names);
  if (similar.length > 0) return `${problem} Did you mean ${similar.map((name) => `"${name}"`).join(' or ')}?`;
  if (names.length === 0) return `${problem} The ${kind === 'subject' ? 'registry' : 'cluster'} has no ${kind}s.`;
  const listed = names.slice(0, 10).join(', ');
  return `${problem} Existing ${kind}s: ${listed}${names.length > 10 ? `, and ${names.length - 10} more` : ''}.`;
}
