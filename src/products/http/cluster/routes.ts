import Type from 'typebox';
import { describeBrokers } from '#admin';
import type { Cluster } from '#client';
import { describeLogDirectories, type LogDirectory, type Quorum, readQuorum } from '#client';
import { NetworkError, programVersion } from '#platform';
import { KafkaError } from '#protocol';
import { isAnonymous } from '#transport';
import { HttpProblem } from '../errors/problem.ts';
import { pathPrefixOf } from '../request/reverse-proxy.ts';
import { features, featuresOf } from '../route/features.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { Int64, nullable, oneOf } from '../route/schemas.ts';
import { brokerAddresses } from '../security/broker-addresses.ts';

const Broker = Type.Object(
  {
    id: Type.Integer(),
    host: Type.String(),
    port: Type.Integer(),
    rack: nullable(Type.String()),
    fenced: Type.Boolean({ description: 'Whether the broker is down, or does not respond to the controller' }),
  },
  { title: 'Broker' },
);

const QuorumMember = Type.Object(
  {
    node: Type.Integer(),
    directory: Type.String({ description: 'Id of the directory with the metadata log' }),
    logEndOffset: Int64,
    lag: nullable(Int64, 'Number of metadata records that the broker has not replicated yet. `null` if unknown'),
  },
  { title: 'QuorumMember' },
);

const LogDir = Type.Object(
  {
    path: Type.String(),
    error: nullable(Type.String(), "Kafka's error name, if the directory is offline"),
    totalBytes: nullable(Int64, 'Size of the disk'),
    usableBytes: nullable(Int64, 'Free space on the disk'),
    replicaBytes: Int64,
    replicas: Type.Integer(),
  },
  { title: 'LogDir' },
);

export const clusterRoutes: readonly Route[] = [
  jsonRoute({
    id: 'getServer',
    method: 'GET',
    path: '/v1',
    tag: 'Cluster',
    summary: 'Show the version of the server, and links to other routes',
    response: Type.Object({
      clusterId: Type.String(),
      clusterName: nullable(Type.String(), 'The setting `cluster.name`'),
      version: Type.String({ description: 'Version of kafka-lite-cluster' }),
      user: nullable(Type.String(), 'The user of this request. `null` without a login'),
      readOnly: Type.Boolean({ description: 'Whether the server rejects changes with 403 `READ_ONLY` (`http.read.only`)' }),
      brokers: Type.Array(Type.Object({ id: Type.Integer(), address: Type.String({ description: 'host:port' }) }), {
        description: 'The brokers that serve the same HTTP API, at most 50. Empty in a gateway',
      }),
      features: Type.Array(oneOf(features), {
        description:
          'Optional parts of this API that this server has. `compareAndAppend`: the header `If-Match`. ' +
          '`login`: the port checks passwords and tokens. `activity`: metrics, history, clients and events of the brokers. ' +
          '`faults`: the routes in `/v1/faults`. `schemas`: a schema registry. `goals`: the routes in `/v1/goals`',
      }),
      links: Type.Record(Type.String(), Type.String()),
    }),
    async handle({ headers }, context) {
      const { clusterId } = await describeBrokers(context.cluster);
      const resources = ['cluster', 'brokers', 'topics', 'groups', 'users', 'acls', 'quotas'];
      const prefix = pathPrefixOf(headers);
      const links = {
        ...Object.fromEntries(resources.map((name) => [name, `${prefix}/v1/${name}`])),
        docs: `${prefix}/docs`,
        openapi: `${prefix}/openapi.json`,
      };
      const { principal } = context.client;
      const user = principal === undefined || isAnonymous(principal) ? null : principal.name;
      return {
        clusterId,
        clusterName: context.clusterName ?? null,
        version: programVersion(),
        user,
        readOnly: context.isReadOnly,
        brokers: brokerAddresses(context, headers.host ?? '', context.client.local),
        features: featuresOf(context),
        links,
      };
    },
  }),
  jsonRoute({
    id: 'getCluster',
    method: 'GET',
    path: '/v1/cluster',
    tag: 'Cluster',
    summary: 'Describe the brokers and the metadata quorum',
    response: Type.Object({
      clusterId: Type.String(),
      controller: Type.Integer({ description: 'Id of the active controller' }),
      brokers: Type.Array(
        Type.Object({
          ...Broker.properties,
          leaders: nullable(Type.Integer(), 'Number of partitions that the broker leads. `null` in a gateway'),
        }),
      ),
      quorum: Type.Object({
        leaderEpoch: Type.Integer(),
        highWatermark: Int64,
        voters: Type.Array(QuorumMember),
        observers: Type.Array(QuorumMember),
      }),
    }),
    async handle(_, { cluster, broker: own }) {
      const [{ clusterId, brokers }, quorum] = await Promise.all([describeBrokers(cluster), readQuorum(cluster)]);
      const leaders = own && (await countLeaders(cluster));
      return {
        clusterId,
        controller: quorum.leaderId,
        brokers: brokers.map((broker) => ({
          ...brokerToJson(broker),
          leaders: leaders === undefined ? null : (leaders.get(broker.brokerId) ?? 0),
        })),
        quorum: quorumToJson(quorum),
      };
    },
  }),
  jsonRoute({
    id: 'listBrokers',
    method: 'GET',
    path: '/v1/brokers',
    tag: 'Cluster',
    summary: 'List the brokers, including those that are down',
    response: Type.Object({ brokers: Type.Array(Broker) }),
    async handle(_, { cluster }) {
      return { brokers: (await describeBrokers(cluster)).brokers.map(brokerToJson) };
    },
  }),
  jsonRoute({
    id: 'getBroker',
    method: 'GET',
    path: '/v1/brokers/{broker}',
    tag: 'Cluster',
    summary: 'Describe a broker with its disks',
    params: Type.Object({ broker: Type.Integer() }),
    response: Type.Object({ ...Broker.properties, logDirs: nullable(Type.Array(LogDir), '`null` if the broker does not respond') }),
    async handle({ params }, { cluster }) {
      const broker = (await describeBrokers(cluster)).brokers.find(({ brokerId }) => brokerId === params.broker);
      if (broker === undefined) throw new HttpProblem(404, 'BROKER_ID_NOT_REGISTERED', `Broker ${params.broker} does not exist.`);
      const logDirs = broker.isFenced ? undefined : await describeLogDirectories(cluster, broker.brokerId).catch(ignoreUnreachable);
      return { ...brokerToJson(broker), logDirs: logDirs?.map(logDirToJson) ?? null };
    },
  }),
];

type BrokerAddress = Awaited<ReturnType<typeof describeBrokers>>['brokers'][number];

function brokerToJson({ brokerId, host, port, rack, isFenced }: BrokerAddress) {
  return { id: brokerId, host, port, rack, fenced: isFenced };
}

/**
 * Counts the partitions that each broker leads. This works only in a broker, because a gateway does not have the metadata of all topics.
 */
async function countLeaders({ metadata, clock }: Cluster): Promise<ReadonlyMap<number, number>> {
  const leaders = new Map<number, number>();
  const { scheduler } = clock;
  for (const { partitions } of metadata.topics.all()) {
    for (const { leader } of partitions) leaders.set(leader, (leaders.get(leader) ?? 0) + 1);
    await scheduler.pause();
  }
  return leaders;
}

function quorumToJson({ leaderId, leaderEpoch, highWatermark, currentVoters, observers }: Quorum) {
  const end = currentVoters.find(({ replicaId }) => replicaId === leaderId)?.logEndOffset ?? highWatermark;
  const memberToJson = ({ replicaId, replicaDirectoryId, logEndOffset }: Quorum['observers'][number]) => ({
    node: replicaId,
    directory: replicaDirectoryId,
    logEndOffset,
    lag: logEndOffset < 0n ? null : end - logEndOffset,
  });
  return { leaderEpoch, highWatermark, voters: currentVoters.map(memberToJson), observers: observers.map(memberToJson) };
}

function logDirToJson({ logDir, errorCode, totalBytes, usableBytes, topics }: LogDirectory) {
  const sizes = topics.flatMap(({ partitions }) => partitions.map(({ partitionSize }) => partitionSize));
  return {
    path: logDir,
    error: errorCode === 'NONE' ? null : errorCode,
    totalBytes: totalBytes < 0n ? null : totalBytes,
    usableBytes: usableBytes < 0n ? null : usableBytes,
    replicaBytes: sizes.reduce((sum, size) => sum + size, 0n),
    replicas: sizes.length,
  };
}

function ignoreUnreachable(error: unknown): undefined {
  const isDenied = error instanceof KafkaError && error.errorName === 'CLUSTER_AUTHORIZATION_FAILED';
  if (isDenied || !(error instanceof KafkaError || error instanceof NetworkError)) throw error;
}
