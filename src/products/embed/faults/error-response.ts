import type { HandlerResult, InterceptedRequest } from '#broker';
import { configResourceCodes } from '#metadata';
import type { Api, ErrorName, KafkaError } from '#protocol';
import type { FetchRequest } from '#protocol/apis/fetch.ts';

type RequestFields = Readonly<Record<string, unknown>>;

/** The request fields that contain topics. */
const topicFields = ['topics', 'topicData', 'topicPartitions', 'topicNames', 'v3AndBelowTopics', 'resources'] as const;
const noRecords = Buffer.alloc(0);

/** Returns the names of the topics in a request. Topic ids are resolved to names if possible. */
export function topicsInRequest(request: unknown, nameOf: (topicId: string) => string | undefined): string[] {
  const fields = request as RequestFields;
  const topLevel = topicFields.flatMap((field) => arrayOrEmpty(fields[field]).map((item) => topicNameIn(item, nameOf)));
  const inGroups = arrayOrEmpty(fields['groups']).flatMap((group) =>
    arrayOrEmpty((group as RequestFields | undefined)?.['topics']).map((item) => topicNameIn(item, nameOf)),
  );
  return [...new Set([...topLevel, ...inGroups].filter((name) => name !== undefined))];
}

/**
 * Creates a response whose error fields contain the injected error. If `topic` is given, only this topic gets the error, and the broker
 * executes the rest of the request.
 */
export async function createErrorResponse(
  received: InterceptedRequest,
  error: KafkaError,
  topic: string | undefined,
  nameOf: (topicId: string) => string | undefined,
): Promise<HandlerResult<Api>> {
  const { api, request } = received;
  const isAffected = (item: unknown) => topic === undefined || topicNameIn(item, nameOf) === topic;
  if (api.name === 'Metadata') return serveMetadataWithError(received, error, isAffected);
  const [failing, rest] = splitRequest(request as RequestFields, isAffected);
  const response =
    api.name === 'Fetch' ? createFetchErrorResponse(failing as unknown as FetchRequest, error) : received.failed(failing as never, error);
  if (topic === undefined || !hasTopics(rest)) return response;
  return mergeResponses(await received.serve(rest), response);
}

/**
 * Injects an error into a Metadata response. Only the affected topics get the error. The response still contains the brokers, because
 * clients need their addresses to retry.
 */
async function serveMetadataWithError(
  received: InterceptedRequest,
  error: KafkaError,
  isAffected: (item: unknown) => boolean,
): Promise<HandlerResult<Api>> {
  const response = await received.serve();
  if (response === null || response === 'close') return response;
  const { topics } = response as { topics: readonly RequestFields[] };
  const marked = topics.map((topic) => (isAffected(topic) ? { ...topic, errorCode: error.errorName, partitions: [] } : topic));
  return { ...(response as object), topics: marked };
}

const fetchSessionErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'FETCH_SESSION_ID_NOT_FOUND',
  'INVALID_FETCH_SESSION_EPOCH',
  'FETCH_SESSION_TOPIC_ID_ERROR',
]);

/**
 * Creates a Fetch response with an injected error for each partition of the request. An incremental fetch does not list all partitions of
 * its session, so it gets FETCH_SESSION_ID_NOT_FOUND instead. The client then sends a full fetch, which gets the injected error.
 */
function createFetchErrorResponse({ topics, sessionId, sessionEpoch }: FetchRequest, { errorName }: KafkaError): object {
  if (fetchSessionErrors.has(errorName)) return { throttleTimeMs: 0, errorCode: errorName, responses: [] };
  if (sessionId !== 0 && sessionEpoch > 0) return { throttleTimeMs: 0, errorCode: 'FETCH_SESSION_ID_NOT_FOUND', responses: [] };
  return {
    throttleTimeMs: 0,
    errorCode: 'NONE',
    sessionId: 0,
    responses: topics.map(({ topic, topicId, partitions }) => ({
      topic,
      topicId,
      partitions: partitions.map(({ partition }) => ({
        partitionIndex: partition,
        errorCode: errorName,
        highWatermark: -1n,
        records: noRecords,
      })),
    })),
  };
}

/** Splits a request into the part that gets the error and the part that the broker executes. */
function splitRequest(request: RequestFields, isAffected: (item: unknown) => boolean): [failing: RequestFields, rest: RequestFields] {
  const [failing, rest] = [{ ...request }, { ...request }] as [Record<string, unknown>, Record<string, unknown>];
  for (const field of topicFields) {
    const items = request[field];
    if (!Array.isArray(items)) continue;
    failing[field] = items.filter(isAffected);
    rest[field] = items.filter((item) => !isAffected(item));
  }
  return [failing, rest];
}

function hasTopics(request: RequestFields): boolean {
  return topicFields.some((field) => arrayOrEmpty(request[field]).length > 0);
}

/** Merges two responses of the same API: concatenates their lists, and copies other fields from the successful response. */
function mergeResponses(served: HandlerResult<Api>, failed: HandlerResult<Api>): HandlerResult<Api> {
  if (served === null || served === 'close' || failed === null || failed === 'close') return failed;
  const [first, second] = [served, failed] as unknown as [RequestFields, RequestFields];
  const lists = Object.entries(second).filter(([, value]) => Array.isArray(value));
  return {
    ...first,
    ...Object.fromEntries(lists.map(([name, value]) => [name, [...arrayOrEmpty(first[name]), ...arrayOrEmpty(value)]])),
  } as never;
}

function arrayOrEmpty(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function topicNameIn(item: unknown, nameOf: (topicId: string) => string | undefined): string | undefined {
  if (typeof item === 'string') return item;
  const { name, topic, topicId, resourceType, resourceName } = item as Readonly<Record<string, string | number | null | undefined>>;
  if (resourceType !== undefined) return resourceType === configResourceCodes.topic ? String(resourceName) : undefined;
  const topLevel = name || topic;
  if (topLevel) return String(topLevel);
  return typeof topicId === 'string' ? nameOf(topicId) : undefined;
}
