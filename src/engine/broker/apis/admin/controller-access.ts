import { type MetadataImage, toConfigResource } from '#metadata';
import { type Api, type ErrorName, KafkaError, type RequestOf, type ResponseInput, zeroUuid } from '#protocol';
import { alterConfigs } from '#protocol/apis/alter-configs.ts';
import { createPartitions } from '#protocol/apis/create-partitions.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import type { Caller } from '../../requests/caller.ts';
import type { Context } from '../../requests/handler.ts';
import { authorizeDeadLetterTopic } from '../share/dead-letter-access.ts';
import { authorizePrivateConfigs, configAccessResource } from './config-access.ts';
import type { AdminDependencies } from './dependencies.ts';

/** A request for the controller after authorization. */
interface AuthorizedRequest<A extends Api> {
  /** The request without the topics or resources that the caller may not change; undefined if all were removed. */
  readonly request: RequestOf<A> | undefined;
  /** Adds the errors for the removed items to the response of the controller. */
  readonly complete: (response: ResponseInput<A>) => ResponseInput<A>;
}

type Authorize<A extends Api> = (request: RequestOf<A>, context: Context, dependencies: AdminDependencies) => AuthorizedRequest<A>;

/**
 * Authorization of the controller APIs whose access is `per resource`. An item that the caller may not change gets an authorization error,
 * and does not affect the others.
 */
const authorizeByApi = new Map<number, Authorize<Api>>([
  rule(createTopics, ({ topics, ...request }, { caller }) => {
    const mayCreateAll = caller.mayAsFilter('create', 'cluster');
    const { allowed, denied, isAllDenied } = authorizeEach(topics, (topic) => {
      if (!mayCreateAll && !caller.may('create', { topic: topic.name }))
        throw new KafkaError(topicDenied.errorCode, topicDenied.errorMessage);
      authorizePrivateConfigs('topic', topic.configs, caller);
      return topic;
    });
    return {
      request: isAllDenied ? undefined : { ...request, topics: allowed },
      complete: (response) => ({
        ...response,
        topics: [
          ...response.topics.map((row) => (row.errorCode === 'NONE' ? withoutHiddenConfigs(row, caller) : row)),
          ...denied.map(({ item: { name }, error }) => ({ name, topicId: zeroUuid, ...error, configs: [] })),
        ],
      }),
    };
  }),
  rule(createPartitions, ({ topics, ...request }, { caller }) => {
    const { allowed, denied, isAllDenied } = split(topics, ({ name }) => caller.may('alter', { topic: name }));
    return {
      request: isAllDenied ? undefined : { ...request, topics: allowed },
      complete: (response) => ({ ...response, results: [...response.results, ...denied.map(({ name }) => ({ name, ...topicDenied }))] }),
    };
  }),
  rule(deleteTopics, ({ topicNames, topics, ...request }, context, dependencies) => {
    const image = dependencies.image();
    const byName = split(topicNames, (name) => mayDelete(name, context));
    const byId = split(topics, ({ name, topicId }) => {
      if (name !== null && topicId !== zeroUuid) return true; // The controller rejects a topic with both without looking it up.
      const known = name ?? image.topics.byId(topicId)?.name;
      // This broker may not know the id of a new topic yet. Without the topic name, only the caller's access to the cluster can be checked.
      return known === undefined ? context.caller.mayAsFilter('delete', 'cluster') : mayDelete(known, context);
    });
    return {
      request:
        byName.allowed.length + byId.allowed.length === 0 && byName.denied.length + byId.denied.length > 0
          ? undefined
          : { ...request, topicNames: byName.allowed, topics: byId.allowed },
      complete: (response) => ({
        ...response,
        responses: [
          ...response.responses,
          ...byName.denied.map((name) => deniedDeletion({ name, topicId: zeroUuid }, context.caller, image)),
          ...byId.denied.map((topic) => deniedDeletion(topic, context.caller, image)),
        ],
      }),
    };
  }),
  rule(alterConfigs, authorizeConfigs),
  rule(incrementalAlterConfigs, authorizeConfigs),
]);

const topicDenied = { errorCode: 'TOPIC_AUTHORIZATION_FAILED', errorMessage: 'Topic authorization failed.' } as const;

/**
 * Authorizes each item of a controller request, such as each topic to create, and calls `handle` with the allowed items. APIs that need
 * access to the whole cluster are not checked here, because the dispatcher authorizes them.
 */
export async function withAuthorizedItems<A extends Api>(
  api: A,
  request: RequestOf<A>,
  context: Context,
  dependencies: AdminDependencies,
  handle: (request: RequestOf<A>) => Promise<ResponseInput<A> | 'close'>,
): Promise<ResponseInput<A> | 'close'> {
  const authorize = authorizeByApi.get(api.key) as Authorize<A> | undefined;
  if (authorize === undefined) return handle(request);
  const authorized = authorize(request, context, dependencies);
  const response = authorized.request === undefined ? emptyResponse(api) : await handle(authorized.request);
  return response === 'close' ? response : authorized.complete(response);
}

function rule<A extends Api>(api: A, authorize: Authorize<A>): [number, Authorize<Api>] {
  return [api.key, authorize as unknown as Authorize<Api>];
}

/** Response without items, for a request whose items were all denied. */
function emptyResponse<A extends Api>(api: A): ResponseInput<A> {
  const lists = { throttleTimeMs: 0, topics: [], results: [], responses: [] };
  return Object.fromEntries(Object.entries(lists).filter(([name]) => name in api.response.fields)) as unknown as ResponseInput<A>;
}

function split<Item>(items: readonly Item[], isAllowed: (item: Item) => boolean) {
  const { allowed = [], denied = [] } = Object.groupBy(items, (item) => (isAllowed(item) ? 'allowed' : 'denied'));
  return { allowed, denied, isAllDenied: denied.length > 0 && allowed.length === 0 };
}

/** Like {@link split}, for a check that returns the allowed form of an item, or throws the KafkaError for the response. */
function authorizeEach<Item>(items: readonly Item[], authorize: (item: Item) => Item) {
  const allowed: Item[] = [];
  const denied: { item: Item; error: { errorCode: ErrorName; errorMessage: string } }[] = [];
  for (const item of items) {
    try {
      allowed.push(authorize(item));
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      denied.push({ item, error: { errorCode: error.errorName, errorMessage: error.message } });
    }
  }
  return { allowed, denied, isAllDenied: denied.length > 0 && allowed.length === 0 };
}

/** Removes the configs of a new topic from the response if the caller may not read them. */
function withoutHiddenConfigs<Row extends { readonly name: string }>(row: Row, caller: Caller): Row {
  if (caller.mayAsFilter('describe-configs', { topic: row.name })) return row;
  return { ...row, topicConfigErrorCode: 'TOPIC_AUTHORIZATION_FAILED', numPartitions: -1, replicationFactor: -1, configs: [] };
}

function mayDelete(topic: string, { caller }: Context): boolean {
  return caller.mayAsFilter('delete', 'cluster') || caller.may('delete', { topic });
}

/**
 * Returns the error for a topic that the caller may not delete. If the caller may not describe the topic either, the error reveals neither
 * the topic's name nor whether a topic with the requested name exists.
 */
function deniedDeletion(
  { name, topicId }: { readonly name: string | null; readonly topicId: string },
  caller: Caller,
  image: MetadataImage,
) {
  if (name !== null) {
    if (image.topics.byName(name) !== undefined || !caller.mayAsFilter('describe', { topic: name }))
      return { name, topicId, ...topicDenied };
    return { name, topicId, errorCode: 'UNKNOWN_TOPIC_OR_PARTITION', errorMessage: `topic ${name} does not exist` } as const;
  }
  const topic = image.topics.byId(topicId);
  if (topic !== undefined && caller.mayAsFilter('describe', { topic: topic.name })) return { name: topic.name, topicId, ...topicDenied };
  if (topic !== undefined) return { name: null, topicId, ...topicDenied };
  return { name: null, topicId, errorCode: 'UNKNOWN_TOPIC_ID', errorMessage: `topic id ${topicId} does not exist` } as const;
}

function authorizeConfigs<A extends typeof alterConfigs | typeof incrementalAlterConfigs>(
  { resources, ...request }: RequestOf<A>,
  context: Context,
  dependencies: AdminDependencies,
): AuthorizedRequest<A> {
  const { allowed, denied, isAllDenied } = authorizeEach(resources, (resource) => {
    const { resourceName, configs } = resource;
    const type = toConfigResource(resource.resourceType);
    context.caller.authorize('alter-configs', configAccessResource(resource));
    if (type === 'group') authorizeDeadLetterTopic(resourceName, configs, context, dependencies);
    if (type === undefined) return resource;
    const current = dependencies.image().configs.of(type, resourceName);
    return { ...resource, configs: authorizePrivateConfigs(type, configs, context.caller, current) };
  });
  const errors = denied.map(({ item: { resourceType, resourceName }, error }) => ({ ...error, resourceType, resourceName }));
  return {
    request: isAllDenied ? undefined : ({ ...request, resources: allowed } as RequestOf<A>),
    complete: (response) => ({ ...response, responses: [...response.responses, ...errors] }),
  };
}
