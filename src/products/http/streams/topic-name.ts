import { createHash } from 'node:crypto';

const prefix = 'stream-';
/** Maximum length of a topic name in Kafka. */
const maxTopicLength = 249;
/** Maximum length before the hash. Longer names are truncated to this length, followed by a hash of the stream name. */
const keptLength = 200;

/**
 * Returns the topic that stores a stream: `stream-` and the name of the stream. Each character except letters, digits and `-` is written as
 * `_` and its UTF-8 bytes in hexadecimal, and `_` as `__`. So `chat/1` is stored in `stream-chat_2F1`. Topic names never contain a dot,
 * because Kafka rejects topics whose names differ only in `.` and `_`.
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
