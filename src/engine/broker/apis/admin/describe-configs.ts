import { brokerLoggerCode, configSourceCodes, configTypeCodes, type DescribedConfig, isValidTopicName, toConfigResource } from '#metadata';
import { levelsOf } from '#platform';
import { asKafkaError, KafkaError, type ResponseInput } from '#protocol';
import { type DescribeConfigsRequest, describeConfigs } from '#protocol/apis/describe-configs.ts';
import { topicContextConfig } from '#schemas/model/subjects.ts';
import { type Context, handler } from '../../requests/handler.ts';
import { configAccessResource } from './config-access.ts';
import type { AdminDependencies } from './dependencies.ts';
import { listLoggers } from './log-levels.ts';

type RequestedResource = DescribeConfigsRequest['resources'][number];
type ConfigsResponse = ResponseInput<typeof describeConfigs>;
type ResourceResponse = ConfigsResponse['results'][number];
type ConfigRow = ResourceResponse['configs'][number];

/**
 * Maximum number of groups and client metrics subscriptions in a request. The limit is needed because the response lists configs even for
 * names that do not exist.
 */
const maxGroups = 10_000;

/** DescribeConfigs: returns the configs of topics, brokers, groups and client metrics, with the source of each value. */
export const handleDescribeConfigs = handler(
  describeConfigs,
  {
    versions: '1-4',
    access: 'per resource',
    afterCatchUp: true,
    failed: (request, error) => ({
      throttleTimeMs: 0,
      results: request.resources.map((resource) => resourceErrorResponse(resource, error)),
    }),
  },
  async (request, context, dependencies: AdminDependencies): Promise<ConfigsResponse> => {
    const groups = request.resources.filter(({ resourceType }) =>
      ['group', 'client-metrics'].includes(toConfigResource(resourceType) ?? ''),
    );
    if (groups.length > maxGroups)
      throw new KafkaError(
        'INVALID_REQUEST',
        `a request can describe the configs of at most ${maxGroups} groups; split it into several requests`,
      );
    return {
      throttleTimeMs: 0,
      results: await dependencies.clock.scheduler.map(request.resources, (resource) =>
        describeResource(resource, request, context, dependencies),
      ),
    };
  },
);

function describeResource(
  requested: RequestedResource,
  request: DescribeConfigsRequest,
  { caller }: Context,
  dependencies: AdminDependencies,
): ResourceResponse {
  try {
    // Require only DESCRIBE if the request asks for nothing but the topic's schema context, because every reader of the topic needs this
    // config. Apache Kafka has no such config.
    const isOnlyContext = requested.configurationKeys?.length === 1 && requested.configurationKeys[0] === topicContextConfig;
    caller.authorize(isOnlyContext ? 'describe' : 'describe-configs', configAccessResource(requested));
    const wanted =
      requested.configurationKeys === null || requested.configurationKeys.length === 0 ? undefined : new Set(requested.configurationKeys);
    const rows =
      requested.resourceType === brokerLoggerCode
        ? describeLoggers(requested, dependencies)
        : describeConfigsOf(requested, dependencies).map((config) => configResponse(config, request));
    return {
      errorCode: 'NONE',
      errorMessage: '',
      resourceType: requested.resourceType,
      resourceName: requested.resourceName,
      configs: rows.filter(({ name }) => wanted?.has(name) ?? true),
    };
  } catch (error) {
    return resourceErrorResponse(requested, error);
  }
}

function configResponse(config: DescribedConfig, request: DescribeConfigsRequest): ConfigRow {
  return {
    name: config.name,
    value: config.value,
    readOnly: config.readOnly,
    configSource: configSourceCodes[config.source],
    isSensitive: config.sensitive,
    synonyms: request.includeSynonyms
      ? config.synonyms.map(({ name, value, source }) => ({ name, value, source: configSourceCodes[source] }))
      : [],
    configType: configTypeCodes[config.type],
    documentation: request.includeDocumentation ? config.doc : null,
  };
}

/** Code of the config source DYNAMIC_BROKER_LOGGER_CONFIG in DescribeConfigs responses. */
const dynamicBrokerLoggerSource = 6;

/** Returns the log levels of this broker. */
function describeLoggers({ resourceName }: RequestedResource, { log, nodeId }: AdminDependencies): ConfigRow[] {
  requireThisBroker(resourceName, nodeId);
  return listLoggers(log).map(([name, value]) => ({
    name,
    value,
    readOnly: levelsOf(log) === undefined,
    configSource: dynamicBrokerLoggerSource,
    isSensitive: false,
    synonyms: [],
    configType: 0,
    documentation: null,
  }));
}

/** @throws KafkaError INVALID_REQUEST for the id of another broker, because only that broker knows its static configs */
function requireThisBroker(name: string, nodeId: number): void {
  if (name !== String(nodeId))
    throw new KafkaError(
      'INVALID_REQUEST',
      `broker ${nodeId} does not know the configs of broker "${name}": send the request to that broker`,
    );
}

function describeConfigsOf(
  { resourceType, resourceName }: RequestedResource,
  { configs, image, nodeId }: AdminDependencies,
): DescribedConfig[] {
  const resource = toConfigResource(resourceType);
  switch (resource) {
    case 'topic':
      if (!isValidTopicName(resourceName)) throw new KafkaError('INVALID_TOPIC_EXCEPTION', `"${resourceName}" is not a valid topic name`);
      if (image().topics.byName(resourceName) === undefined)
        throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${resourceName} does not exist`);
      return configs.describeTopic(image(), resourceName);
    case 'broker':
      if (resourceName !== '') requireThisBroker(resourceName, nodeId);
      return configs.describeBroker(image(), resourceName);
    case 'group':
    case 'client-metrics':
      if (resourceName === '') throw new KafkaError('INVALID_REQUEST', `the resource name is missing for resource type ${resource}`);
      return configs.describeResource(image(), resource, resourceName);
    default:
      throw new KafkaError('INVALID_REQUEST', `config resource type ${resourceType} is unknown`);
  }
}

function resourceErrorResponse({ resourceType, resourceName }: RequestedResource, error: unknown): ResourceResponse {
  const { errorName, message } = asKafkaError(error);
  return { errorCode: errorName, errorMessage: message, resourceType, resourceName, configs: [] };
}
