import { maxBytesOfKind } from '#protocol';

const validNamePattern = /^[a-zA-Z0-9._-]+$/;
const internalTopics: ReadonlySet<string> = new Set(['__consumer_offsets', '__transaction_state', '__share_group_state']);
/**
 * Name of the metadata log. Topics cannot have this name, because their partition directories could have the same name as the directory of
 * the metadata log.
 */
export const clusterMetadataTopic = '__cluster_metadata';

/** Explains why a topic name is invalid, as the end of an error message. Returns undefined for a valid name. */
export function explainInvalidTopicName(name: string): string | undefined {
  if (name === '') return 'it is empty';
  if (name === '.' || name === '..') return "it is '.' or '..'";
  if (name.length > maxBytesOfKind.topicName) return `it has more than ${maxBytesOfKind.topicName} characters`;
  if (!validNamePattern.test(name)) return "it has characters other than ASCII letters, digits, '.', '_' and '-'";
  return undefined;
}

/** True if a topic can have this name. */
export function isValidTopicName(name: string): boolean {
  return explainInvalidTopicName(name) === undefined;
}

/** True for internal topics, in which brokers store their own state. */
export function isInternalTopic(name: string): boolean {
  return internalTopics.has(name);
}

/**
 * Converts a topic name so that names that collide have the same key. As in Kafka, names that differ only in '.' and '_' collide, because
 * their metrics would have the same name.
 */
export function collisionKey(name: string): string {
  return name.replaceAll('.', '_');
}

/** True if another topic name could differ from this name only in '.' and '_'. */
export function canCollide(name: string): boolean {
  return name.includes('.') || name.includes('_');
}
