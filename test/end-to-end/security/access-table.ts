import type { AclOperation } from '#protocol';

/** An operation on the topic, group or transactional id in the request, or on the cluster. */
export type Grant = `${AclOperation} ${'topic' | 'group' | 'transactionalId' | 'cluster'}`;

export interface RequiredAccess {
  /** The client needs all of them. Empty: every client may use the API. */
  readonly needs: readonly Grant[];
  readonly note?: string;
}

const alterCluster: RequiredAccess = { needs: ['alter cluster'] };
const describeCluster: RequiredAccess = { needs: ['describe cluster'] };
const readGroup: RequiredAccess = { needs: ['read group'] };
const alterConfigs: RequiredAccess = {
  needs: ['alter-configs topic'],
  note: 'For group configs, the same on the group, and WRITE on a new dead-letter topic. For broker configs, on the cluster. For private state, such as `cluster.init.users`, also ALTER on the cluster.',
};
const ownToken: RequiredAccess = { needs: [], note: 'Clients manage their own tokens.' };

/**
 * The access that a client needs for each Kafka API. access.test.ts grants exactly this access, and docs/reference/access.md shows it. APIs
 * that are missing here are for brokers only.
 */
export const accessByApi: Readonly<Record<string, RequiredAccess>> = {
  Produce: { needs: ['write topic'], note: 'For transactional records also WRITE on the transactional id.' },
  Fetch: { needs: ['read topic'] },
  ListOffsets: { needs: ['describe topic'] },
  Metadata: {
    needs: ['describe topic'],
    note: 'A request for all topics returns those that the client may describe. To create a missing topic: CREATE on the topic or cluster.',
  },
  OffsetCommit: { needs: ['read group', 'read topic'] },
  OffsetFetch: { needs: ['describe group', 'describe topic'] },
  FindCoordinator: { needs: ['describe group'], note: 'For transactions, DESCRIBE on the transactional id.' },
  JoinGroup: readGroup,
  Heartbeat: readGroup,
  LeaveGroup: readGroup,
  SyncGroup: readGroup,
  DescribeGroups: { needs: ['describe group'] },
  ListGroups: { needs: ['describe group'], note: 'Returns the groups that the client may describe. DESCRIBE on the cluster: all groups.' },
  SaslHandshake: { needs: [] },
  ApiVersions: { needs: [] },
  GetTelemetrySubscriptions: { needs: [] },
  PushTelemetry: { needs: [] },
  CreateTopics: {
    needs: ['create topic'],
    note: 'CREATE on the cluster is enough too. The response contains the configs only with DESCRIBE_CONFIGS on the topic. Private state, such as `restore.in.progress`, needs ALTER on the cluster.',
  },
  DeleteTopics: { needs: ['delete topic'], note: 'DELETE on the cluster is enough too.' },
  DeleteRecords: { needs: ['delete topic'] },
  InitProducerId: {
    needs: ['write transactionalId'],
    note: 'Without a transactional id: WRITE on any topic, or IDEMPOTENT_WRITE on the cluster.',
  },
  OffsetForLeaderEpoch: { needs: ['describe topic'] },
  AddPartitionsToTxn: { needs: ['write transactionalId', 'write topic'] },
  AddOffsetsToTxn: { needs: ['write transactionalId', 'read group'] },
  EndTxn: { needs: ['write transactionalId'] },
  WriteTxnMarkers: { needs: ['alter cluster'], note: 'CLUSTER_ACTION on the cluster is enough too.' },
  TxnOffsetCommit: { needs: ['write transactionalId', 'read group', 'read topic'] },
  DescribeAcls: describeCluster,
  CreateAcls: alterCluster,
  DeleteAcls: alterCluster,
  DescribeConfigs: {
    needs: ['describe-configs topic'],
    note: 'For group configs, the same on the group. For broker configs, on the cluster. For private state, such as `cluster.init.users`, also ALTER on the cluster.',
  },
  AlterConfigs: alterConfigs,
  AlterReplicaLogDirs: alterCluster,
  DescribeLogDirs: describeCluster,
  SaslAuthenticate: { needs: [] },
  CreatePartitions: { needs: ['alter topic'] },
  CreateDelegationToken: ownToken,
  RenewDelegationToken: ownToken,
  ExpireDelegationToken: ownToken,
  DescribeDelegationToken: ownToken,
  DeleteGroups: { needs: ['delete group'] },
  ElectLeaders: alterCluster,
  IncrementalAlterConfigs: alterConfigs,
  AlterPartitionReassignments: alterCluster,
  ListPartitionReassignments: describeCluster,
  OffsetDelete: { needs: ['delete group', 'read topic'] },
  DescribeClientQuotas: { needs: ['describe-configs cluster'] },
  AlterClientQuotas: { needs: ['alter-configs cluster'] },
  DescribeUserScramCredentials: describeCluster,
  AlterUserScramCredentials: alterCluster,
  DescribeQuorum: describeCluster,
  UpdateFeatures: alterCluster,
  DescribeCluster: { needs: [], note: 'The authorized operations need DESCRIBE on the cluster.' },
  DescribeProducers: { needs: ['read topic'] },
  UnregisterBroker: alterCluster,
  UnregisterController: alterCluster,
  DescribeTransactions: { needs: ['describe transactionalId'], note: 'Returns the topics that the client may describe.' },
  ListTransactions: { needs: ['describe transactionalId'], note: 'Returns the transactions that the client may describe.' },
  ConsumerGroupHeartbeat: {
    needs: ['read group', 'describe topic'],
    note: 'A regular expression matches the topics that the client may describe.',
  },
  ConsumerGroupDescribe: { needs: ['describe group'], note: 'Also DESCRIBE on the topics that the group reads.' },
  ShareGroupHeartbeat: { needs: ['read group', 'describe topic'] },
  ShareGroupDescribe: { needs: ['describe group'], note: 'Also DESCRIBE on the topics that the group reads.' },
  StreamsGroupHeartbeat: {
    needs: ['read group', 'describe topic'],
    note: 'Also CREATE on the cluster or the internal topics of the application, to create missing ones.',
  },
  StreamsGroupTopologyDescriptionUpdate: { needs: ['read group'] },
  StreamsGroupDescribe: { needs: ['describe group'], note: 'Also DESCRIBE on the topics of the application.' },
  ShareFetch: { needs: ['read group'], note: 'Also READ on the topics.' },
  ShareAcknowledge: { needs: ['read group'], note: 'Also READ on the topics.' },
  DescribeShareGroupOffsets: { needs: ['describe group', 'describe topic'] },
  AlterShareGroupOffsets: { needs: ['read group', 'read topic'] },
  DeleteShareGroupOffsets: { needs: ['delete group', 'read topic'] },
  ListConfigResources: { needs: ['describe-configs cluster'] },
  DescribeTopicPartitions: { needs: ['describe topic'] },
  AddRaftVoter: alterCluster,
  RemoveRaftVoter: alterCluster,
};

const groupOffsetsNeedDescribe = '`from=group:NAME` also needs DESCRIBE on the group.';
const sizesNeedCluster = 'The sizes need DESCRIBE on the cluster.';

/** The access that a client needs for each route of the HTTP API. */
export const accessByRoute: Readonly<Record<string, RequiredAccess>> = {
  'POST /create-topic': { needs: ['create topic'] },
  'GET /list-topics': { needs: ['describe topic'], note: 'Returns the topics that the client may describe.' },
  'GET /metadata': { needs: ['describe topic'], note: 'Returns the topics that the client may describe.' },
  'POST /produce': { needs: ['write topic'] },
  'GET /consume': { needs: ['read topic'] },
  'GET /': { needs: [] },
  'GET /healthz': { needs: [] },
  'GET /readyz': { needs: [] },
  'GET /readyz/caught-up': { needs: [] },
  'GET /readyz/safe-to-stop': { needs: [] },
  'GET /metrics': { needs: ['describe cluster'] },
  'GET /v1': { needs: [] },
  'GET /v1/cluster': describeCluster,
  'GET /v1/cluster/config': { needs: ['describe-configs cluster'] },
  'PATCH /v1/cluster/config': { needs: ['alter-configs cluster'] },
  'GET /v1/backup': { needs: ['describe cluster'], note: 'Names the bucket, and the partitions that delay a restore point.' },
  'GET /v1/goals': { needs: ['describe cluster'], note: 'Names the topics of all moves, as ListPartitionReassignments does.' },
  'PUT /v1/goals/retire/{broker}': alterCluster,
  'DELETE /v1/goals/retire/{broker}': alterCluster,
  'PUT /v1/goals/balance': alterCluster,
  'DELETE /v1/goals/balance': alterCluster,
  'PUT /v1/goals/replication-factor/{topic}': alterCluster,
  'DELETE /v1/goals/replication-factor/{topic}': alterCluster,
  'GET /v1/health': { needs: [], note: 'The names of topics, groups and paths need DESCRIBE on the cluster.' },
  'GET /v1/brokers': { needs: [] },
  'GET /v1/brokers/{broker}': describeCluster,
  'GET /v1/brokers/{broker}/metrics': describeCluster,
  'GET /v1/clients': describeCluster,
  'GET /v1/events': describeCluster,
  'GET /v1/history': describeCluster,
  'GET /v1/brokers/{broker}/config': { needs: ['describe-configs cluster'] },
  'PATCH /v1/brokers/{broker}/config': { needs: ['alter-configs cluster'] },
  'GET /v1/faults': describeCluster,
  'PUT /v1/faults/{broker}': { needs: ['alter cluster'] },
  'GET /v1/topics': {
    needs: ['describe topic'],
    note: 'Returns the topics that the client may describe. Their sizes need DESCRIBE on the cluster.',
  },
  'POST /v1/topics': { needs: ['create topic'], note: 'CREATE on the cluster is enough too.' },
  'GET /v1/topics/{topic}': { needs: ['describe topic'], note: sizesNeedCluster },
  'PATCH /v1/topics/{topic}': { needs: ['alter topic', 'alter-configs topic'], note: 'Each only for the part that changes.' },
  'GET /v1/topics/{topic}/partitions': { needs: ['describe topic'], note: sizesNeedCluster },
  'GET /v1/topics/{topic}/groups': {
    needs: ['describe topic', 'describe group'],
    note: 'Returns the groups that the client may describe.',
  },
  'GET /v1/topics/{topic}/config': { needs: ['describe-configs topic'] },
  'PATCH /v1/topics/{topic}/config': { needs: ['alter-configs topic'] },
  'POST /v1/topics/{topic}/records': { needs: ['write topic'] },
  'GET /v1/topics/{topic}/records': { needs: ['read topic'], note: groupOffsetsNeedDescribe },
  'GET /v1/topics/{topic}/partitions/{partition}/records/{offset}': { needs: ['read topic'] },
  'GET /v1/records': { needs: ['read topic'], note: groupOffsetsNeedDescribe },
  'DELETE /v1/topics/{topic}/records': { needs: ['delete topic'] },
  'POST /v1/topics/{topic}/records/resend': {
    needs: ['read topic', 'read group', 'write topic', 'write transactionalId'],
    note: 'The group is `resend-of-TOPIC`, and the transactional ids start with that name. WRITE is for the original topics. For dead letters without a value, also READ on these.',
  },
  'POST /v1/topics/{topic}/records/copy': {
    needs: ['read topic', 'write topic', 'read group', 'write transactionalId'],
    note: 'READ on both topics, WRITE on the target. The group and the transactional id are `copy-to-TARGET`.',
  },
  'POST /v1/topics/{topic}/decode': { needs: ['describe topic'] },
  'GET /v1/subjects/{subject}/versions/{version}/example': { needs: ['describe topic'], note: 'On the topic of the subject.' },
  'GET /v1/registry': { needs: [] },
  'POST /v1/registry/takeover': alterCluster,
  'POST /v1/tickets': { needs: ['read topic'] },
  'GET /v1/groups': {
    needs: ['describe group'],
    note: 'Returns the groups that the client may describe. Their lag needs DESCRIBE on the topics.',
  },
  'PUT /v1/groups/{group}/offsets': { needs: ['read group', 'read topic'] },
  'GET /v1/groups/{group}': { needs: ['describe group', 'describe topic'] },
  'GET /v1/groups/{group}/offsets': { needs: ['describe group', 'describe topic'] },
  'GET /v1/groups/{group}/config': { needs: ['describe-configs group'] },
  'PATCH /v1/groups/{group}/config': { needs: ['alter-configs group'] },
  'POST /v1/groups/{group}/offsets/reset': { needs: ['read group', 'read topic'] },
  'DELETE /v1/groups/{group}/offsets': { needs: ['delete group', 'read topic'] },
  'POST /v1/groups/{group}/claims': { needs: ['read group', 'read topic'] },
  'POST /v1/groups/{group}/claims/acknowledge': { needs: ['read group', 'read topic'] },
  'POST /v1/groups/{group}/claims/renew': { needs: ['read group', 'read topic'] },
  'DELETE /v1/groups/{group}': { needs: ['delete group'] },
  'GET /v1/transactions': { needs: ['describe transactionalId'], note: 'Returns the transactions that the client may describe.' },
  'GET /v1/transactions/{transactionalId}': { needs: ['describe transactionalId'], note: 'Start offsets need READ on the topics.' },
  'POST /v1/transactions/{transactionalId}/abort': { needs: ['write transactionalId'] },
  'GET /v1/hanging-transactions': {
    needs: ['read topic', 'describe transactionalId'],
    note: 'DESCRIBE on all transactional ids, and on the topic __transaction_state.',
  },
  'POST /v1/hanging-transactions/abort': {
    needs: ['alter cluster', 'read topic', 'describe transactionalId'],
    note: 'Also the access for finding it. If the producer must be fenced, WRITE on its transactional id.',
  },
  'GET /v1/users': describeCluster,
  'PUT /v1/users/{user}': alterCluster,
  'DELETE /v1/users/{user}': alterCluster,
  'GET /v1/acls': describeCluster,
  'POST /v1/acls': alterCluster,
  'DELETE /v1/acls': alterCluster,
  'GET /v1/quotas': { needs: ['describe-configs cluster'] },
  'PATCH /v1/quotas': { needs: ['alter-configs cluster'] },
  'DELETE /v1/topics/{topic}': { needs: ['delete topic'] },
};

const readSubject: RequiredAccess = { needs: ['describe topic'] };
const readSchema: RequiredAccess = { needs: ['describe topic'], note: 'For one subject of the schema. Otherwise, it is not found.' };
const filtered: RequiredAccess = { needs: ['describe topic'], note: 'Lists only what the client may read.' };
const withReferences: RequiredAccess = { needs: ['describe topic'], note: 'Also for the subjects of the references.' };

/** The access for Confluent's routes. The topic is that of the subject. access.test.ts sends the requests in this order. */
export const accessByRegistryRoute: Readonly<Record<string, RequiredAccess>> = {
  'POST /subjects/{subject}/versions': {
    needs: ['write topic'],
    note: 'DESCRIBE for the subjects of the references. With an `id`, also ALTER on the cluster.',
  },
  'POST /subjects/{subject}': withReferences,
  'POST /compatibility/subjects/{subject}/versions': withReferences,
  'POST /compatibility/subjects/{subject}/versions/{version}': withReferences,
  'GET /subjects': filtered,
  'GET /subjects/{subject}/versions': readSubject,
  'GET /subjects/{subject}/versions/{version}': readSubject,
  'GET /subjects/{subject}/versions/{version}/schema': readSubject,
  'GET /subjects/{subject}/versions/{version}/referencedby': readSubject,
  'GET /subjects/{subject}/metadata': readSubject,
  'GET /schemas': filtered,
  'GET /schemas/ids/{id}': readSchema,
  'GET /schemas/ids/{id}/schema': readSchema,
  'GET /schemas/ids/{id}/subjects': filtered,
  'GET /schemas/ids/{id}/versions': filtered,
  'GET /schemas/guids/{guid}': readSchema,
  'GET /schemas/guids/{guid}/ids': filtered,
  'PUT /config/{subject}': {
    needs: ['alter-configs topic'],
    note: 'For an `alias`, also WRITE, DELETE and ALTER_CONFIGS for that subject. A context needs the same as `/config`.',
  },
  'GET /config/{subject}': readSubject,
  'DELETE /config/{subject}': { needs: ['alter-configs topic'] },
  'PUT /mode/{subject}': { needs: ['alter-configs topic'] },
  'GET /mode/{subject}': readSubject,
  'DELETE /mode/{subject}': { needs: ['alter-configs topic'] },
  'PUT /config': { needs: ['alter-configs cluster'] },
  'GET /config': { needs: ['describe cluster'], note: 'DESCRIBE_CONFIGS is enough too.' },
  'DELETE /config': { needs: ['alter-configs cluster'] },
  'PUT /mode': { needs: ['alter-configs cluster'] },
  'GET /mode': describeCluster,
  'DELETE /mode': { needs: ['alter-configs cluster'] },
  'GET /contexts': describeCluster,
  'DELETE /contexts/{context}': alterCluster,
  'DELETE /subjects/{subject}/versions/{version}': { needs: ['delete topic'] },
  'DELETE /subjects/{subject}': { needs: ['delete topic'] },
  'GET /schemas/types': { needs: [] },
  'GET /v1/metadata/id': { needs: [] },
  'GET /v1/metadata/version': { needs: [] },
  'GET /associations/resources/{namespace}/{name}': { needs: [] },
};
