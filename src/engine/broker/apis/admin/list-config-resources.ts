import { brokerLoggerCode, configResourceCodes } from '#metadata';
import { KafkaError, type ResponseInput } from '#protocol';
import { listConfigResources } from '#protocol/apis/list-config-resources.ts';
import { handler } from '../../requests/handler.ts';
import type { AdminDependencies } from './dependencies.ts';

const { topic, broker, 'client-metrics': clientMetrics, group } = configResourceCodes;

/** ListConfigResources: lists resources that have configs. Version 0 lists only client metrics subscriptions. */
export const handleListConfigResources = handler(
  listConfigResources,
  {
    versions: '0-1',
    access: 'describe-configs cluster',
    afterCatchUp: true,
  },
  (request, { apiVersion }, dependencies: AdminDependencies): ResponseInput<typeof listConfigResources> => {
    const all = [topic, broker, brokerLoggerCode, clientMetrics, group];
    const requested = apiVersion === 0 ? [clientMetrics] : request.resourceTypes.length === 0 ? all : [...new Set(request.resourceTypes)];
    return {
      throttleTimeMs: 0,
      errorCode: 'NONE',
      configResources: requested.flatMap((resourceType) =>
        resourceNamesOf(resourceType, dependencies).map((resourceName) => ({ resourceName, resourceType })),
      ),
    };
  },
);

/** @throws KafkaError UNSUPPORTED_VERSION for an unknown type */
function resourceNamesOf(resourceType: number, { image }: AdminDependencies): readonly string[] {
  switch (resourceType) {
    case topic:
      return image()
        .topics.all()
        .map(({ name }) => name);
    case broker:
    case brokerLoggerCode:
      return image()
        .brokers.all()
        .flatMap(({ id, fenced }) => (fenced ? [] : [String(id)]));
    case clientMetrics:
      return image().configs.names('client-metrics');
    case group:
      return image().configs.names('group');
    default:
      throw new KafkaError('UNSUPPORTED_VERSION', `config resource type ${resourceType} is unknown`);
  }
}
