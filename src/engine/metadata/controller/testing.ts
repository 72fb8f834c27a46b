/** Test helpers: a controller without a metadata log. The metadata records that result from a request are applied immediately. */

import { SeededRandom } from '#platform';
import type { AlterPartitionRequest } from '#protocol/apis/alter-partition.ts';
import type { BrokerHeartbeatRequest, BrokerHeartbeatResponseInput } from '#protocol/apis/broker-heartbeat.ts';
import type { BrokerRegistrationRequest } from '#protocol/apis/broker-registration.ts';
import type { CreateTopicsRequest, CreateTopicsResponseInput } from '#protocol/apis/create-topics.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { finishSteps, type MaybeSteps } from '#util';
import { EffectiveConfigs } from '../configs/effective-configs.ts';
import { supportedFeatures } from '../features.ts';
import { emptyImage, type MetadataImage } from '../image/image.ts';
import { createUuid } from '../testing.ts';
import { incrementalAlterConfigs } from './alter-configs.ts';
import { alterPartition } from './alter-partition.ts';
import { alterPartitionReassignments } from './alter-partition-reassignments.ts';
import { assignReplicasToDirs } from './assign-replicas-to-dirs.ts';
import { brokerHeartbeat } from './broker-heartbeat.ts';
import { Controller } from './controller.ts';
import { createTopics } from './create-topics.ts';
import { electLeaders } from './elect-leaders.ts';
import { registerBroker } from './register-broker.ts';
import type { ReportedLog } from './sessions.ts';
import type { ControllerSettings, Decision, Warning } from './state.ts';

const clusterId = 'a-cluster';

/** Faster replacement for expect(), for checks that run a million times. */
export function assertInvariant(holds: boolean, what: string, where: () => unknown): void {
  const plain = (_key: string, value: unknown) => (typeof value === 'bigint' ? String(value) : value);
  if (!holds) throw new Error(`${what}: ${JSON.stringify(where(), plain)}`);
}

export function createRegistration(
  brokerId: number,
  incarnation = 1,
  changes: Partial<BrokerRegistrationRequest> = {},
): BrokerRegistrationRequest {
  return {
    brokerId,
    clusterId,
    incarnationId: createUuid(brokerId * 100 + incarnation),
    listeners: [{ name: 'PLAINTEXT', host: 'localhost', port: 8079 + brokerId, securityProtocol: 0 }],
    features: supportedFeatures.map(({ name, minVersion, maxVersion }) => ({
      name,
      minSupportedVersion: minVersion,
      maxSupportedVersion: maxVersion,
    })),
    rack: null,
    isMigratingZkBroker: false,
    logDirs: [createUuid(5000 + brokerId)],
    previousBrokerEpoch: -1n,
    storedBrokerEpoch: -1n,
    laterIncarnationIds: [],
    lostPartitions: [],
    ...changes,
  };
}

export function createTopicRequest(
  name: string,
  changes: Partial<CreateTopicsRequest['topics'][number]> = {},
): CreateTopicsRequest['topics'][number] {
  return { name, numPartitions: 3, replicationFactor: 1, assignments: [], configs: [], ...changes };
}

export interface AlterPartitionChanges {
  readonly brokerId?: number;
  readonly topicId?: string;
  readonly partitionIndex?: number;
  readonly leaderEpoch?: number;
  readonly partitionEpoch?: number;
  readonly leaderRecoveryState?: number;
  readonly successor?: number;
  readonly lacksRecords?: boolean;
  /** Default: all replicas, if the leader gives up the partition. */
  /** Broker epochs of the ISR members. Default: the epochs of their current registrations. */
  readonly epochs?: ReadonlyMap<number, bigint>;
  readonly version?: number;
}

/**
 * Creates a cluster with brokers 1, 2 and 3, and a topic `orders` with one partition that is replicated to all of them. min.insync.replicas
 * is 2 by default.
 */
export function createReplicatedCluster(configs: Record<string, string> = {}): TestCluster {
  const cluster = new TestCluster().startBrokers(1, 2, 3);
  const given = Object.entries(configs).map(([name, value]) => ({ name, value }));
  cluster.createTopics([createTopicRequest('orders', { numPartitions: 1, replicationFactor: 3, configs: given })]);
  return cluster;
}

export class TestCluster {
  readonly records: MetadataRecord[] = [];
  readonly warnings: Warning[] = [];
  readonly configs: EffectiveConfigs;
  readonly settings: Partial<ControllerSettings>;
  now = 0;
  leaderEpoch = 1;
  controller: Controller;

  constructor(options: { settings?: Partial<ControllerSettings>; properties?: Record<string, string> } = {}) {
    this.settings = options.settings ?? {};
    this.configs = new EffectiveConfigs({ nodeId: 1, properties: new Map(Object.entries(options.properties ?? {})) });
    this.controller = this.createController(emptyImage);
    this.execute({ records: this.controller.bootstrap(), response: undefined });
  }

  get image(): MetadataImage {
    return this.controller.image;
  }

  /** Applies the metadata records that result from a request, and returns the response. */
  execute<R>(decided: MaybeSteps<Decision<R>>): R {
    const { records, response, warnings = [] } = 'records' in decided ? decided : finishSteps(decided);
    this.records.push(...records);
    this.warnings.push(...warnings);
    if (records.length > 0) this.controller.apply(finishSteps(this.controller.prepare(records)), BigInt(this.records.length - 1), this.now);
    return response;
  }

  /** Replaces the controller after all records were committed. */
  replaceController(): void {
    this.startNewController(this.image);
  }

  /** Replaces the controller. The new controller knows only the given committed metadata. */
  startNewController(image: MetadataImage): void {
    this.leaderEpoch++;
    this.controller = this.createController(image);
  }

  register(brokerId: number, incarnation = 1, changes: Partial<BrokerRegistrationRequest> = {}) {
    return this.execute(registerBroker(this.controller, createRegistration(brokerId, incarnation, changes), this.now));
  }

  /** Sends a heartbeat of a registered broker. By default the broker has applied all metadata. */
  heartbeat(
    brokerId: number,
    changes: {
      currentMetadataOffset?: bigint;
      wantFence?: boolean;
      wantShutDown?: boolean;
      brokerEpoch?: bigint;
      offlineLogDirs?: string[];
      cordonedLogDirs?: string[];
      logPositions?: ReportedLog[];
      typicalSyncMs?: number;
      unreachableLeaders?: number[];
      damageChanges?: BrokerHeartbeatRequest['damageChanges'];
    } = {},
  ): BrokerHeartbeatResponseInput {
    const request = {
      brokerId,
      brokerEpoch: this.image.brokers.get(brokerId)?.epoch ?? -1n,
      currentMetadataOffset: this.image.offset,
      wantFence: false,
      wantShutDown: false,
      offlineLogDirs: [],
      cordonedLogDirs: null,
      mayVote: true,
      logPositions: [],
      damageChanges: [],
      typicalSyncMs: -1,
      unreachableLeaders: [],
      releases: [],
      sequence: 0n,
      ...changes,
    };
    return this.execute(finishSteps(brokerHeartbeat(this.controller, request, this.now)));
  }

  /** Runs the leader balancer once. Returns its records. */
  balanceLeaders(): MetadataRecord[] {
    const records = finishSteps(this.controller.balanceLeaders());
    return this.execute({ records, response: records });
  }

  /** Registers brokers and unfences them. */
  startBrokers(...ids: readonly number[]): this {
    for (const id of ids) {
      this.register(id);
      this.heartbeat(id);
    }
    return this;
  }

  /** Advances the clock. Only the brokers in `alive` send heartbeats during this time. */
  advanceClock(ms: number, ...alive: readonly number[]): void {
    for (let passed = 0; passed < ms; passed += 500) {
      this.now += 500;
      for (const id of alive) this.heartbeat(id);
      this.execute({ records: finishSteps(this.controller.fenceExpiredBrokers(this.now)), response: undefined });
    }
  }

  createTopics(
    topics: CreateTopicsRequest['topics'],
    options: { validateOnly?: boolean; version?: number } = {},
  ): CreateTopicsResponseInput['topics'] {
    const request = { topics, timeoutMs: 1000, validateOnly: options.validateOnly ?? false };
    return this.execute(createTopics(this.controller, request, options.version ?? 7)).topics;
  }

  /** Reassigns partition 0 of a topic, and returns its result. null cancels the reassignment. */
  reassign(topic: string, replicas: readonly number[] | null, allowReplicationFactorChange = true) {
    const partitions = [{ partitionIndex: 0, replicas: replicas === null ? null : [...replicas] }];
    const request = { timeoutMs: 1000, allowReplicationFactorChange, topics: [{ name: topic, partitions }] };
    return this.execute(alterPartitionReassignments(this.controller, request)).responses[0]!.partitions[0]!;
  }

  /** Runs ElectLeaders for partition 0 of a topic, and returns its result. */
  elect(topic: string, type: 'preferred' | 'unclean' = 'preferred') {
    const request = {
      electionType: type === 'preferred' ? 0 : 1,
      topicPartitions: [{ topic, partitions: [0] }],
      timeoutMs: 1000,
    };
    return this.execute(electLeaders(this.controller, request)).replicaElectionResults[0]!.partitionResult[0]!;
  }

  /** Reports the data directory of a broker's replica of partition 0, and returns the error code. */
  assignDirectory(brokerId: number, topic: string, directory: string): string {
    const brokerEpoch = this.image.brokers.get(brokerId)!.epoch;
    const topics = [{ topicId: this.image.topics.byName(topic)!.id, partitions: [{ partitionIndex: 0 }] }];
    const request = { brokerId, brokerEpoch, directories: [{ id: directory, topics }] };
    const { errorCode, directories } = this.execute(assignReplicasToDirs(this.controller, request));
    return directories[0]?.topics[0]?.partitions[0]?.errorCode ?? errorCode;
  }

  /** Sets a config of a topic, or of all brokers if the topic is ''. */
  setConfig(topic: string, name: string, value: string) {
    const resource = topic === '' ? { resourceType: 4, resourceName: '' } : { resourceType: 2, resourceName: topic };
    const resources = [{ ...resource, configs: [{ name, configOperation: 0, value }] }];
    return this.execute(incrementalAlterConfigs(this.controller, { resources, validateOnly: false })).responses[0]!;
  }

  /** Creates the AlterPartition request of the leader of partition 0, by default with current epochs. */
  alterPartitionRequest(topic: string, isr: readonly number[], changes: AlterPartitionChanges = {}): AlterPartitionRequest {
    const { id } = this.image.topics.byName(topic)!;
    const partition = this.partitions(topic)[changes.partitionIndex ?? 0] ?? this.partition(topic);
    const brokerId = changes.brokerId ?? partition.leader;
    const epochOf = (member: number) => changes.epochs?.get(member) ?? this.image.brokers.get(member)?.epoch ?? -1n;
    return {
      brokerId,
      brokerEpoch: this.image.brokers.get(brokerId)?.epoch ?? -1n,
      topics: [
        {
          topicId: changes.topicId ?? id,
          partitions: [
            {
              partitionIndex: changes.partitionIndex ?? 0,
              leaderEpoch: changes.leaderEpoch ?? partition.leaderEpoch,
              newIsr: changes.version === 2 ? [...isr] : [],
              newIsrWithEpochs: changes.version === 2 ? [] : isr.map((member) => ({ brokerId: member, brokerEpoch: epochOf(member) })),
              leaderRecoveryState: changes.leaderRecoveryState ?? 0,
              partitionEpoch: changes.partitionEpoch ?? partition.partitionEpoch,
              successor: changes.successor ?? -2,
              lacksRecords: changes.lacksRecords ?? false,
            },
          ],
        },
      ],
    };
  }

  /** Sends AlterPartition for partition 0 of a topic, and returns its result. */
  alterPartition(topic: string, isr: readonly number[], changes: AlterPartitionChanges = {}) {
    const request = this.alterPartitionRequest(topic, isr, changes);
    return this.execute(alterPartition(this.controller, request, changes.version ?? 3)).topics[0]!.partitions[0]!;
  }

  /** Lets each leader with a successor hand its partition over. */
  handOver(): void {
    for (const { name, partitions } of this.image.topics.all())
      for (const { partition, isr, successor } of partitions)
        if (successor !== -1) this.alterPartition(name, isr, { partitionIndex: partition, successor });
  }

  /** The current metadata of partition 0 of a topic. */
  partition(topic: string) {
    return this.partitions(topic)[0]!;
  }

  partitions(topic: string) {
    return this.image.topics.byName(topic)?.partitions ?? [];
  }

  leaders(topic: string): number[] {
    return this.partitions(topic).map(({ leader }) => leader);
  }

  createController(image: MetadataImage): Controller {
    return new Controller({
      clusterId,
      image,
      leaderEpoch: this.leaderEpoch,
      configs: this.configs,
      random: new SeededRandom(`controller ${this.leaderEpoch}`),
      settings: this.settings,
      now: this.now,
    });
  }
}
