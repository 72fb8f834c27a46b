import { createHash } from 'node:crypto';

const prefix = 'stream-';
/** Maximum length of a topic name in Kafka. */
const maxTopicLength = 249;
/** If a topic name is too long, it is truncated to this length, and a hash of the stream name is appended. */
const keptLength = 200;

/**
 * Returns the name of the topic that stores a stream: `stream-`, followed by the escaped stream name. Letters, digits and `-` stay
 * unchanged, and `_` becomes `__`. Every other character becomes `_`, followed by its UTF-8 bytes in hexadecimal. So `chat/1` is stored in
 * `stream-chat_2F1`. The result never contains a dot, because Kafka rejects topics whose names differ only in `.` and `_`.
 */
export function topicOfStream(stream: string): string {
  const topic = prefix + stream.replace(/[^A-Za-z0-9-]/gu, (character) => (character === '_' ? '__' : escapeBytes(character)));
  if (topic.length <= maxTopicLength) return topic;
  return `${topic.slice(0, keptLength)}_h${createHash('sha256').update(stream).digest('hex').slice(0, 40)}`;
}

/** Matches the names that {@link topicOfStream} returns. */
export const streamTopicPattern = `^${prefix}[\\w-]{0,${maxTopicLength - prefix.length}}$`;

function escapeBytes(character: string): string {
  return Array.from(Buffer.from(character), (byte) => `_${byte.toString(16).toUpperCase().padStart(2, '0')}`).join('');
}
