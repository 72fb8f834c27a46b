import { splitJsonArray } from '#text';
import { maxDepth, type RequestBody } from '../request/request-body.ts';

/** Maximum number of messages in a request. All of them are written in one batch. */
const maxMessages = 10_000;
/** Memory overhead of a message beyond its bytes: its Buffer object, its record, and the record header with its offset. */
const bytesPerMessage = 512;

/** Returns the media type without parameters, in lower case. */
export function mediaTypeOf(contentType: string): string {
  return contentType.split(';', 1)[0]!.trim().toLowerCase();
}

export function isJson(contentType: string): boolean {
  return mediaTypeOf(contentType) === 'application/json';
}

/**
 * Splits the body of a request into messages. In a JSON stream, each element of an array is a message. Otherwise, the body is one message.
 * @throws HttpProblem 400 if the body is not valid JSON; 413 if it has too many messages
 */
export async function readMessages(contentType: string, body: RequestBody): Promise<Buffer[]> {
  const bytes = await body.bytes();
  if (bytes.length === 0) return [];
  if (!isJson(contentType)) return [bytes];
  const json = await body.jsonText({ maxDepth, maxElements: maxMessages }, bytesPerMessage);
  const { text } = json;
  // The text of each element is kept, so that numbers keep all their digits.
  const messages = Array.isArray(await body.parse(json)) ? Array.from(splitJsonArray(text, 0), (element) => element.trim()) : [text.trim()];
  return messages.filter((message) => message !== '').map((message) => Buffer.from(message));
}

/** Joins messages into the body of a response. */
export function joinMessages(contentType: string, messages: readonly Buffer[]): Buffer {
  if (!isJson(contentType)) return Buffer.concat(messages);
  const parts = messages.flatMap((message, index) => (index === 0 ? [message] : [Buffer.from(','), message]));
  return Buffer.concat([Buffer.from('['), ...parts, Buffer.from(']')]);
}
