import { type Address, type NameRules, noNameRules, type Random } from '#platform';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { EffectiveConfigs } from '../configs/effective-configs.ts';
import { areAllDirectoriesCordoned, type BrokerImage, type MetadataImage } from '../image/image.ts';
import { isInternalTopic } from '../topic-names.ts';
import type { DiskComparison } from './disk-comparison.ts';
import type { ReplicaCounts } from './replica-counts.ts';
import type { BrokerSessions } from './sessions.ts';

/** Result of a request: the records to append as one batch, and the response to send after they are committed. */
export interface Decision<Response> {
  readonly records: readonly MetadataRecord[];
  readonly response: Response;
  /**
   * Set if the records start an operation that ends later. Returns the response once the committed metadata shows that the operation has
   * ended, and undefined before that.
   */
  readonly finalResponse?: (image: MetadataImage) => Response | undefined;
  /** Logged after the records are appended. */
  readonly warnings?: readonly Warning[];
}

/** A log line about a change that is probably a mistake. The change is still accepted, as in Apache Kafka. */
export interface Warning {
  readonly fields: object;
  readonly message: string;
}

export interface ControllerSettings {
  readonly maxPartitionsPerRequest: number;
  /** Value of broker.session.timeout.ms. */
  readonly sessionTimeoutMs: number;
  /** Number of brokers in --peers, including this one. */
  readonly expectedBrokers: number;
  /**
   * Returns the current address of a broker, given the address in its registration. The two addresses differ if the data directory was
   * copied to another host.
   */
  readonly addressNow: (address: Address) => Address;
  /**
   * The file name rules of this node's data directory, such as whether case is ignored. The controller assumes the same rules for the disks
   * of the other brokers.
   */
  readonly nameRules: NameRules;
  /** Whether a node is a voter. A node that is only a controller has no registration in the metadata. */
  readonly isVoter: (nodeId: number) => boolean;
}

export const defaultControllerSettings: ControllerSettings = {
  maxPartitionsPerRequest: 10_000,
  sessionTimeoutMs: 3000,
  expectedBrokers: 0,
  addressNow: (address) => address,
  nameRules: noNameRules,
  isVoter: () => false,
};

/** The controller state that requests are checked against. Only appended metadata records change this state. */
export interface ControllerState {
  readonly clusterId: string;
  /** The cluster metadata, including records that are not committed yet. */
  readonly image: MetadataImage;
  readonly configs: EffectiveConfigs;
  readonly settings: ControllerSettings;
  readonly sessions: BrokerSessions;
  readonly disks: DiskComparison;
  /**
   * Number of replicas and preferred leaders of each broker in `image`. Copy these counts before adding the new partitions of a request to
   * them.
   */
  readonly replicaCounts: ReplicaCounts;
  readonly random: Random;
  /** Monotonic time when this node became the controller. */
  readonly startedAt: number;
  /** Offset of the next record in the metadata log. */
  readonly nextOffset: bigint;
  /**
   * The metadata offset that a broker must apply before it is unfenced. The offset covers all topic changes that were confirmed to clients.
   * It also covers the record that fenced the broker, so that the broker does not act as the leader of its former partitions.
   */
  offsetToUnfence(brokerId: number): bigint;
  /**
   * Returns the existing topics whose names collide with this name. Names collide if they differ only in '.' and '_'. On a case-insensitive
   * disk, differences in case are ignored too.
   */
  similarTopics(name: string): Iterable<string>;
}

/** True if the broker can be elected leader and get new replicas: it is unfenced and not in controlled shutdown. */
export function isActive(broker: BrokerImage | undefined): broker is BrokerImage {
  return broker !== undefined && !broker.fenced && !broker.inControlledShutdown;
}

/** True if the broker is active and its disk accepts records. */
function canWrite(broker: BrokerImage | undefined): broker is BrokerImage {
  return isActive(broker) && !areAllDirectoriesCordoned(broker);
}

/**
 * True if the broker is active and accepts records for this topic. A broker with a full disk still accepts records for internal topics,
 * which have reserved space. Consumer groups and transactions therefore continue to work.
 */
export function canWriteTo(topic: string, broker: BrokerImage | undefined): boolean {
  return isInternalTopic(topic) ? isActive(broker) : canWrite(broker);
}

/** Like {@link canWriteTo}, but false for a broker with a slow disk. */
export function canWriteQuicklyTo(topic: string, broker: BrokerImage | undefined): boolean {
  return canWriteTo(topic, broker) && !broker?.hasSlowDisk;
}

/**
 * Returns a function that checks whether a broker can lead new partitions and be in their ISR. A broker whose disk rejects writes is
 * excluded, unless this is true of all brokers.
 */
export function canGetNewPartitions({ brokers }: MetadataImage): (brokerId: number) => boolean {
  const isSuitable = brokers.all().some(canWrite) ? canWrite : isActive;
  return (brokerId) => isSuitable(brokers.get(brokerId));
}
