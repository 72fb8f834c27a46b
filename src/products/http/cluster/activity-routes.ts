import Type from 'typebox';
import { type ActivityReports, limitClients } from '#protocol/extensions/broker-report.ts';
import type { BrokerInfo } from '../backend.ts';
import { HttpProblem } from '../errors/problem.ts';
import type { RouteContext } from '../route/context.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { nullable, oneOf, text } from '../route/schemas.ts';

const Timestamp = Type.Number({ description: 'Milliseconds since 1970' });
const defaultLimit = 200;
const maxEvents = 1_000;

const Client = Type.Object(
  {
    broker: Type.Integer({ description: 'The broker to which the client is connected' }),
    clientId: nullable(Type.String()),
    software: nullable(Type.String(), 'Name of the client library, such as `apache-kafka-java`. `null` if the client does not send it'),
    version: nullable(Type.String()),
    user: nullable(Type.String(), '`null` without a login'),
    address: Type.String(),
    listener: Type.String(),
    connectedAt: Timestamp,
    lastRequestAt: Timestamp,
    closedAt: nullable(Timestamp, '`null` if the connection is open'),
    requests: Type.Array(Type.Object({ api: Type.String(), version: Type.Integer(), count: Type.Integer() })),
    errors: Type.Array(
      Type.Object({
        api: Type.String(),
        error: Type.String({ description: "Kafka's error name" }),
        count: Type.Integer(),
        lastAt: Timestamp,
        topic: Type.Optional(Type.String()),
        topicExists: Type.Optional(
          Type.Boolean({ description: 'Whether the topic exists now. Returned only for errors about an unknown topic' }),
        ),
        group: Type.Optional(Type.String()),
        message: Type.Optional(Type.String()),
      }),
      { description: 'Errors of the last 15 minutes, newest first' },
    ),
    metricCount: Type.Integer({ description: 'Number of metrics that the client has sent on this connection (KIP-714)' }),
    metrics: Type.Optional(
      Type.Array(
        Type.Object({
          name: Type.String({ description: 'For example `org.apache.kafka.producer.request.latency.avg`' }),
          attributes: Type.Record(Type.String(), Type.String(), { description: 'For example the topic' }),
          value: Type.Number(),
        }),
        {
          description: 'The latest values. Returned only with `metrics=true`, for up to 5,000 metrics per broker',
        },
      ),
    ),
  },
  { title: 'Client' },
);

const RefusedClient = Type.Object(
  {
    broker: Type.Integer(),
    address: Type.String(),
    timestamp: Timestamp,
    count: Type.Integer({ description: 'Number of connections from this address with the same problem' }),
    reason: Type.String({ description: 'What the client did wrong, and how to fix it if that is known' }),
  },
  { title: 'RefusedClient' },
);

const ClusterEvent = Type.Object(
  {
    timestamp: Timestamp,
    type: oneOf(['leader', 'controller', 'broker', 'rebalance']),
    broker: nullable(
      Type.Integer(),
      'The new leader or controller, the broker whose state has changed, or the coordinator of the group. `null` if there is no leader',
    ),
    group: Type.Optional(Type.String()),
    text: Type.String({ description: 'The event as a sentence' }),
  },
  { title: 'ClusterEvent' },
);

export const activityRoutes: readonly Route[] = [
  jsonRoute({
    id: 'getBrokerMetrics',
    method: 'GET',
    path: '/v1/brokers/{broker}/metrics',
    tag: 'Cluster',
    summary: 'Read counters, memory and latencies of a broker',
    description:
      'All counters start at 0 when the broker starts. Compare two responses to compute rates and quantiles. Not available in a gateway.',
    params: Type.Object({ broker: Type.Integer() }),
    response: Type.Object(
      {
        broker: Type.Integer(),
        timestamp: Timestamp,
        startedAt: Timestamp,
        cpuSeconds: Type.Number({ description: 'CPU time of the process' }),
        memory: Type.Object({
          residentBytes: Type.Integer(),
          heapBytes: Type.Integer(),
          limitBytes: nullable(Type.Integer()),
        }),
        connections: Type.Object({ kafka: Type.Integer(), http: Type.Integer() }),
        recordsIn: Type.Integer(),
        bytesIn: Type.Integer(),
        bytesOut: Type.Integer({ description: 'Bytes sent to consumers' }),
        latencyBoundsMs: Type.Array(Type.Number(), { description: 'Upper bounds of the buckets in `latencies`. The last bucket has none' }),
        requests: Type.Array(
          Type.Object({
            api: Type.String(),
            source: oneOf(['client', 'follower']),
            count: Type.Integer(),
            latencies: Type.Array(Type.Integer(), { description: 'Number of requests by latency' }),
          }),
        ),
      },
      { title: 'BrokerMetrics' },
    ),
    async handle({ params: { broker } }, context) {
      if (context.cluster.metadata.brokers.get(broker) === undefined)
        throw new HttpProblem(404, 'BROKER_ID_NOT_REGISTERED', `Broker ${broker} does not exist.`);
      const { memoryLimitBytes, memory, ...metrics } = await requireBroker(context).readReport(context.client, broker, 'metrics', {});
      return { broker, ...metrics, memory: { ...memory, limitBytes: memoryLimitBytes } };
    },
  }),
  jsonRoute({
    id: 'listClients',
    method: 'GET',
    path: '/v1/clients',
    tag: 'Cluster',
    summary: 'List the connections of Kafka clients, with their recent errors',
    description:
      'Connections with recent errors come first, even if they are closed. The others follow, newest first. `limit` applies to open and closed connections separately. Connections between brokers are not listed. Not available in a gateway.',
    query: Type.Object({
      search: Type.Optional(text('text', { description: 'Part of the client id, software, user or address' })),
      limit: Type.Optional(Type.Integer({ minimum: 1, maximum: 1000, default: defaultLimit })),
      metrics: Type.Optional(Type.Boolean({ default: false, description: 'Whether to return the metrics that clients have sent' })),
    }),
    response: Type.Object({
      clients: Type.Array(Client),
      total: Type.Integer({ description: 'Number of open connections that match the search' }),
      refused: Type.Array(RefusedClient, {
        description:
          'Connections that brokers have refused or closed in the last 15 minutes because of an error of the client, newest first',
      }),
      unreachable: Type.Array(Type.Integer(), { description: 'Brokers that did not respond' }),
    }),
    async handle({ query: { search = '', limit = defaultLimit, metrics = false } }, context) {
      const { results, unreachable } = await readAllReports(context, 'clients', () => ({ search, limit, metrics }));
      const clients = results.flatMap(({ broker, result }) =>
        result.clients.map((client) => ({
          broker,
          ...client,
          errors: client.errors.map((error) => ({ ...error, ...findUnknownTopic(error, context) })),
        })),
      );
      const refused = results.flatMap(({ broker, result }) => result.refused.map((refusal) => ({ broker, ...refusal })));
      const newestErrorOf = ({ errors }: (typeof clients)[number]) => errors[0]?.lastAt ?? 0;
      clients.sort((a, b) => newestErrorOf(b) - newestErrorOf(a) || b.connectedAt - a.connectedAt);
      return {
        clients: limitClients(clients, limit),
        total: results.reduce((sum, { result }) => sum + result.total, 0),
        refused: refused.sort((a, b) => b.timestamp - a.timestamp).slice(0, limit),
        unreachable,
      };
    },
  }),
  jsonRoute({
    id: 'listEvents',
    method: 'GET',
    path: '/v1/events',
    tag: 'Cluster',
    summary: 'List recent events: new leaders, new controllers, changes of broker states, and rebalances',
    description:
      'The brokers keep events only while someone reads them: from the first request until a minute after the last one. Not available in a gateway.',
    query: Type.Object({ from: Type.Optional(text('text', { description: '`next` of the previous response (default: all events)' })) }),
    response: Type.Object({
      events: Type.Array(ClusterEvent, { description: 'Oldest first' }),
      next: Type.String({ description: 'Value of `from` for later events' }),
    }),
    async handle({ query: { from = '' } }, context) {
      const positions = parsePositions(from);
      const { results } = await readAllReports(context, 'events', (broker) => ({ after: positions.get(broker) ?? 0 }));
      for (const { broker, result } of results) if (result.length > 0) positions.set(broker, result.at(-1)!.timestamp);
      const events = results.flatMap(({ result }) => result).sort((a, b) => a.timestamp - b.timestamp);
      return { events: events.slice(-maxEvents), next: [...positions].map((position) => position.join(':')).join(',') };
    },
  }),
];

/** After an error about an unknown topic, checks whether the topic exists now, for example because the client has created it. */
function findUnknownTopic(
  { error, topic }: { error: string; topic?: string },
  { cluster, caller }: RouteContext,
): { topicExists?: boolean } {
  if (!error.startsWith('UNKNOWN_TOPIC') || topic === undefined || !caller.mayAsFilter('describe', { topic })) return {};
  return { topicExists: cluster.metadata.topics.byName(topic) !== undefined };
}

/** @throws HttpProblem 501 in a gateway */
function requireBroker({ broker }: RouteContext): BrokerInfo {
  if (broker === undefined)
    throw new HttpProblem(501, 'UNSUPPORTED_VERSION', 'Metrics, history, clients and events of brokers are not available in a gateway.');
  return broker;
}

/** Reads a report from every unfenced broker. A broker that does not respond causes no error: the result lists it in `unreachable`. */
export async function readAllReports<Name extends keyof ActivityReports>(
  context: RouteContext,
  name: Name,
  queryFor: (broker: number) => ActivityReports[Name]['query'],
) {
  const own = requireBroker(context);
  context.caller.authorize('describe', 'cluster');
  const brokers = context.cluster.metadata.brokers.all().filter(({ fenced }) => !fenced);
  const unreachable: number[] = [];
  const results = await Promise.all(
    brokers.map(async ({ id: broker }) => {
      try {
        return [{ broker, result: await own.readReport(context.client, broker, name, queryFor(broker)) }];
      } catch {
        unreachable.push(broker);
        return [];
      }
    }),
  );
  return { results: results.flat(), unreachable };
}

/** Parses the `from` parameter into the timestamp of the last event of each broker. @throws HttpProblem 400 */
function parsePositions(from: string): Map<number, number> {
  if (!/^(\d+:\d+(,|$))*$/.test(from))
    throw new HttpProblem(400, 'INVALID_REQUEST', '"from" must be the value of "next" in the previous response.');
  return new Map(from.split(',').flatMap((text) => (text === '' ? [] : [text.split(':').map(Number) as [number, number]])));
}
