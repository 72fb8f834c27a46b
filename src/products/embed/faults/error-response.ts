import type { HandlerResult, InterceptedRequest } from '#broker';
import type { Api, ErrorName, KafkaError } from '#protocol';
import type { FetchRequest } from '#protocol/apis/fetch.ts';
import { type Fields, listIn, type NameOf, partitionIn, type Selection, splitRequest, topicNameIn } from './selection.ts';

const noRecords = Buffer.alloc(0);
/** The APIs whose own error response fails the whole request or group, although their partitions have error fields. */
const failsAsWhole = /^(Offset(Fetch|Delete)|Share(Fetch|Acknowledge)|(Alter|Describe)ShareGroupOffsets|AlterPartitionReassignments)$/;

/** Creates a response in which the selected part of the request has the injected error. The broker executes the rest of the request. */
export async function createErrorResponse(
  received: InterceptedRequest,
  error: KafkaError,
  selection: Selection,
  nameOf: NameOf,
): Promise<HandlerResult<Api>> {
  const { name } = received.api;
  if (name === 'Metadata' || (selection.partition !== undefined && describesPartitions(name)))
    return serveMetadataWithError(received, error, selection, nameOf);
  const { selected, rest } = splitRequest(received.request as Fields, selection, nameOf);
  if (name === 'Fetch') {
    const errorCode = fetchSessionError(received, error);
    if (errorCode !== undefined) return { throttleTimeMs: 0, errorCode, responses: [] };
  }
  if (selected === undefined) return received.serve();
  const isPartial = selection.partition !== undefined || (selection.topic !== undefined && rest !== undefined);
  if (isPartial && failsAsWhole.test(name)) {
    // Serve even an empty rest, because each request advances the epoch of a share session.
    const served = await received.serve(withoutShareFetchOf(selected, rest ?? { ...selected, topics: [], groups: [] }));
    return mergeResponses(served, withPartitionErrors(selected, error), nameOf);
  }
  const failed =
    name === 'Fetch' ? { responses: withPartitionErrors(selected, error).responses } : received.failed(selected as never, error);
  if (rest === undefined || ((failed as Fields | null)?.['errorCode'] ?? 'NONE') !== 'NONE') return failed;
  // Open no fetch session for the rest, because the session would still lack the selected partitions after the fault.
  return mergeResponses(await received.serve(name === 'Fetch' ? { ...rest, sessionEpoch: -1 } : rest), failed, nameOf);
}

/** True for an API whose request names only topics, and whose response lists their partitions. */
export function describesPartitions(api: string): boolean {
  return api === 'Metadata' || api === 'DescribeTopicPartitions';
}

/** True for an incremental fetch, which contains only changed partitions (KIP-227). */
export function isIncrementalFetch({ api, request }: InterceptedRequest): boolean {
  if (api.name !== 'Fetch') return false;
  const { sessionId, sessionEpoch } = request as unknown as FetchRequest;
  return sessionId !== 0 && sessionEpoch > 0;
}

/**
 * Injects an error into a Metadata response. Only the selected topics or partition get the error. The response still contains the brokers,
 * because clients need their addresses to retry.
 */
async function serveMetadataWithError(
  received: InterceptedRequest,
  { errorName: errorCode }: KafkaError,
  { topic, partition }: Selection,
  nameOf: NameOf,
): Promise<HandlerResult<Api>> {
  const response = await received.serve();
  if (response === null || response === 'close') return response;
  const failure = errorCode === 'LEADER_NOT_AVAILABLE' ? { errorCode, leaderId: -1 } : { errorCode };
  const topics = listIn(response as Fields, 'topics').map((item) => {
    if (topic !== undefined && topicNameIn(item, nameOf) !== topic) return item;
    if (partition === undefined) return { ...item, errorCode, partitions: [] };
    return {
      ...item,
      partitions: listIn(item, 'partitions').map((each) => (partitionIn(each) === partition ? { ...each, ...failure } : each)),
    };
  });
  return { ...(response as object), topics };
}

const fetchSessionErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'FETCH_SESSION_ID_NOT_FOUND',
  'INVALID_FETCH_SESSION_EPOCH',
  'FETCH_SESSION_TOPIC_ID_ERROR',
]);

/**
 * Returns the error for a Fetch request as a whole, if any. An incremental fetch does not list all partitions of its session, so it gets
 * FETCH_SESSION_ID_NOT_FOUND. The client then sends a full fetch, which gets the injected error.
 */
function fetchSessionError(received: InterceptedRequest, { errorName }: KafkaError): ErrorName | undefined {
  if (fetchSessionErrors.has(errorName)) return errorName;
  return isIncrementalFetch(received) ? 'FETCH_SESSION_ID_NOT_FOUND' : undefined;
}

/** Creates a response with the error for each partition of a request. It has the fields of several APIs, and each API encodes its own. */
function withPartitionErrors(request: Fields, error: KafkaError): Record<'topics' | 'responses' | 'groups', Fields[]> {
  const topics = listIn(request, 'topics').map((topic) => ({
    ...topic,
    partitions: [...listIn(topic, 'partitions'), ...listIn(topic, 'partitionIndexes')].map((partition) => ({
      partitionIndex: partitionIn(partition),
      errorCode: error.errorName,
      acknowledgeErrorCode: listIn(partition, 'acknowledgementBatches').length > 0 ? error.errorName : 'NONE',
      highWatermark: -1n,
      committedOffset: -1n,
      records: noRecords,
    })),
  }));
  const groups = listIn(request, 'groups').map((group) => ({ groupId: group['groupId'], ...withPartitionErrors(group, error) }));
  return { topics, responses: topics, groups };
}

/** Removes the selected partitions from a share session, so that the broker locks none of their records. */
function withoutShareFetchOf(selected: Fields, rest: Fields): Fields {
  const forgotten = listIn(selected, 'topics').map((topic) => ({ ...topic, partitions: listIn(topic, 'partitions').map(partitionIn) }));
  return { ...rest, forgottenTopicsData: [...listIn(rest, 'forgottenTopicsData'), ...forgotten] };
}

/** Merges two responses of the same API, with one entry for each group and topic. Other fields come from the served response. */
function mergeResponses(served: HandlerResult<Api>, failed: HandlerResult<Api>, nameOf: NameOf): HandlerResult<Api> {
  if (served === null || served === 'close' || failed === null || failed === 'close') return failed;
  const keyOf = (item: Fields) => item['groupId'] ?? topicNameIn(item, nameOf) ?? item;
  const merged: Record<string, unknown> = { ...(served as Fields) };
  for (const field of Object.keys(failed as Fields)) {
    const entries = [...listIn(merged, field)];
    for (const entry of listIn(failed as Fields, field)) {
      const index = entries.findIndex((other) => keyOf(other) === keyOf(entry));
      if (index < 0) entries.push(entry);
      else entries[index] = mergeResponses(entries[index]!, entry, nameOf) as Fields;
    }
    if (entries.length > 0) merged[field] = entries;
  }
  return merged;
}
