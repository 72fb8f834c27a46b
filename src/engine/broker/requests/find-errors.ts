import type { ErrorName } from '#protocol';

/** Maximum number of different errors that are reported for one response. */
const maxErrors = 10;
/** Maximum number of objects that are searched, so that a response with thousands of partitions does not block the event loop. */
const maxObjects = 2_000;

/** An error code in a response. */
export interface ResponseError {
  readonly error: ErrorName;
  /** The topic to which the error belongs. */
  readonly topic?: string | undefined;
  readonly message?: string | undefined;
}

interface ResponsePart {
  readonly errorCode?: ErrorName;
  readonly errorMessage?: string | null;
  readonly topic?: unknown;
  readonly topicName?: unknown;
  readonly topicId?: string;
  readonly name?: unknown;
}

/**
 * Finds the different errors in a decoded response of any API, including errors of single topics and partitions.
 * @param topicOf returns the name of a topic id
 */
export function findErrors(response: object, topicOf: (topicId: string) => string | undefined): ResponseError[] {
  const found = new Map<string, ResponseError>();
  const { refusalReason } = response as { readonly refusalReason?: string };
  let objects = 0;
  const search = (part: ResponsePart, outerTopic: string | undefined): void => {
    objects++;
    const topic = findTopic(part, topicOf) ?? outerTopic;
    const { errorCode: error, errorMessage: message } = part;
    if (error !== undefined && error !== 'NONE') found.set(`${error} ${topic}`, { error, topic, message: message ?? refusalReason });
    for (const value of Object.values(part)) {
      for (const child of Array.isArray(value) ? value : [value]) {
        if (objects >= maxObjects || found.size >= maxErrors) return;
        if (typeof child === 'object' && child !== null && !ArrayBuffer.isView(child)) search(child, topic);
      }
    }
  };
  search(response, undefined);
  return [...found.values()];
}

function findTopic(part: ResponsePart, topicOf: (topicId: string) => string | undefined): string | undefined {
  const { topic, topicName, topicId, name } = part;
  // Use `name` only for a topic, because other parts of responses, such as configs, have names too.
  const isTopic = topicId !== undefined || 'partitions' in part || 'partitionResponses' in part;
  for (const value of [topic, topicName, isTopic ? name : undefined]) if (typeof value === 'string' && value !== '') return value;
  return topicId === undefined ? undefined : topicOf(topicId);
}
