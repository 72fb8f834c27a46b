import { type ErrorName, errorSentence, KafkaError } from '#protocol';

/**
 * Creates the error for an error code in a response. The error message starts with `subject`, unless the message in the response already
 * contains it.
 * @param subject the resource that the error is about, such as "topic orders"
 */
export function createRequestError(subject: string, name: ErrorName, message?: string | null): KafkaError {
  const text = message || errorSentence(name);
  const isNamed = text.split(/[\s'":,]+/).includes(subject.slice(subject.indexOf(' ') + 1));
  return new KafkaError(name, isNamed ? text : `${subject}: ${text}`);
}
