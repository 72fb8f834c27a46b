/**
 * Changes to requests that an administrator may send, but that would stop the background load. Requests for topics need no restriction,
 * because no request contains the name of the load's topic.
 */
const restrictions: Readonly<Record<string, (request: Record<string, unknown>, version: number) => void>> = {
  // Broker configs and quotas could stop the load, so the broker only validates them. Topic configs are changed.
  AlterConfigs: validateBrokerConfigsOnly,
  IncrementalAlterConfigs: validateBrokerConfigsOnly,
  AlterClientQuotas: validateOnly,
  // A goal would retire a broker of this cluster, or move the replicas of the load.
  AlterClusterGoals: validateOnly,
  // A removed broker would stay out of the cluster until an administrator adds it again. So these requests contain an unknown id.
  UnregisterBroker: (request) => nameOtherBroker(request, 'brokerId'),
  UnregisterController: (request) => nameOtherBroker(request, 'controllerId'),
  RemoveRaftVoter: (request) => nameOtherBroker(request, 'voterId'),
  // A valid downgrade would turn off features that the load needs.
  UpdateFeatures: (request, version) => {
    if (version >= 1) validateOnly(request);
    else request['featureUpdates'] = [];
  },
  // Thousands of partitions are valid, but would slow down the machine that runs the test.
  CreateTopics: (request) => limitPartitions(request, 'numPartitions'),
  CreatePartitions: (request) => limitPartitions(request, 'count'),
  Metadata: (request, version) => {
    if (version >= 4 && (request['topics'] as unknown[] | null)?.length !== 1) request['allowAutoTopicCreation'] = false;
    else if (version < 4) request['topics'] = (request['topics'] as unknown[] | null)?.slice(0, maxTopics) ?? null;
  },
};
const maxTopics = 10;
const maxPartitions = 12;
/** The broker must reject this number of partitions, and all higher ones. */
const minInvalidPartitions = 1_000_000;
const clusterSize = 3;
const brokerResource = 4;

/** Changes a request that would stop the background load although the broker works as designed. */
export function restrictRequest(api: string, version: number, request: Record<string, unknown>): void {
  restrictions[api]?.(request, version);
}

/** Like {@link restrictRequest}, for the query and the body of an HTTP request. */
export function restrictHttpRequest(path: string, query: Record<string, unknown>, body: unknown): void {
  if (/^\/v1\/(quotas|(cluster|brokers\/.*)\/config)$/.test(path) && body !== '') query['dryRun'] = true;
  // Goals are dry runs, also if a hostile request has changed the method.
  if (path.startsWith('/v1/goals/')) query['dryRun'] = true;
  if (typeof body === 'object' && body !== null) limitCount(body as Record<string, number>, 'partitions');
}

function validateOnly(request: Record<string, unknown>): void {
  request['validateOnly'] = true;
}

function validateBrokerConfigsOnly(request: Record<string, unknown>): void {
  const resources = (request['resources'] ?? []) as { resourceType: number }[];
  if (resources.some(({ resourceType }) => resourceType === brokerResource)) validateOnly(request);
}

function nameOtherBroker(request: Record<string, unknown>, field: string): void {
  const id = request[field] as number;
  if (id >= 1 && id <= clusterSize) request[field] = id + 100;
}

function limitPartitions(request: Record<string, unknown>, field: string): void {
  const topics = (request['topics'] ?? []) as Record<string, number>[];
  const hasManyAssignments = topics.some((topic) => (topic['assignments'] as unknown as unknown[] | null)?.[maxPartitions] !== undefined);
  if (topics.length > maxTopics || hasManyAssignments) validateOnly(request);
  else for (const topic of topics) limitCount(topic, field);
}

function limitCount(holder: Record<string, number>, field: string): void {
  const count = holder[field]!;
  if (count > maxPartitions && count < minInvalidPartitions) holder[field] = maxPartitions;
}
