import assert from 'node:assert/strict';
import type { Random } from '#platform';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { getOrInsert, type Steps } from '#util';
import type { EffectiveConfigs } from '../configs/effective-configs.ts';
import type { MetadataDelta } from '../image/delta.ts';
import type { MetadataImage } from '../image/image.ts';
import { ImageBuilder } from '../image/image-builder.ts';
import { canCollide, collisionKey } from '../topic-names.ts';
import { bootstrapRecords } from './bootstrap-records.ts';
import { DiskComparison } from './disk-comparison.ts';
import { balanceLeaders } from './elect-leaders.ts';
import { crashedBrokerRecords, expiredBrokerRecords, findExpiredBrokers } from './fencing.ts';
import { ReplicaCounts } from './replica-counts.ts';
import { BrokerSessions } from './sessions.ts';
import { type ControllerSettings, type ControllerState, defaultControllerSettings } from './state.ts';

export interface ControllerOptions {
  readonly clusterId: string;
  /** Committed metadata at the time when this node became the controller. */
  readonly image: MetadataImage;
  readonly leaderEpoch: number;
  readonly configs: EffectiveConfigs;
  readonly random: Random;
  readonly settings?: Partial<ControllerSettings>;
  /** Monotonic time when this node became the controller. The sessions of all unfenced brokers start at this time. */
  readonly now: number;
}

/**
 * Handles controller requests while this node leads the metadata log. Handling a request returns metadata records and a response, but does
 * not change the state. The caller must {@link prepare} the records, append them, and then {@link apply} them without waiting for the
 * commit. The next request therefore sees the changes. When the node loses leadership, it discards this object with all uncommitted
 * changes.
 */
export class Controller implements ControllerState {
  readonly clusterId: string;
  readonly configs: EffectiveConfigs;
  readonly random: Random;
  readonly startedAt: number;
  readonly settings: ControllerSettings;
  readonly sessions: BrokerSessions;
  readonly disks = new DiskComparison();
  readonly replicaCounts: ReplicaCounts;
  readonly #leaderEpoch: number;
  /** Names of the existing topics, by collision key; see {@link similarTopics}. */
  readonly #collisions = new Map<string, Set<string>>();
  #image: MetadataImage;
  #nextOffset: bigint;
  #confirmedOffset = -1n;
  /** For each fenced broker, the offset of the metadata record that fenced it, or a later offset. */
  readonly #fencedAt = new Map<number, bigint>();

  constructor(options: ControllerOptions) {
    this.clusterId = options.clusterId;
    this.configs = options.configs;
    this.random = options.random;
    this.startedAt = options.now;
    this.settings = { ...defaultControllerSettings, ...options.settings };
    this.sessions = new BrokerSessions(this.settings.sessionTimeoutMs);
    this.#leaderEpoch = options.leaderEpoch;
    this.#image = options.image;
    this.#nextOffset = options.image.offset + 1n;
    this.replicaCounts = new ReplicaCounts(this.#image.topics.all());
    for (const topic of this.#image.topics.all()) this.addCollisionKey(topic.name);
    for (const broker of this.#image.brokers.all())
      if (broker.fenced) this.#fencedAt.set(broker.id, this.#image.offset);
      else this.sessions.startSession(broker.id, broker.epoch, options.now);
  }

  get image(): MetadataImage {
    return this.#image;
  }

  get nextOffset(): bigint {
    return this.#nextOffset;
  }

  /**
   * Sets the offset of the next metadata record. Must be called after raft has appended control records, because control records also have
   * offsets.
   */
  set nextOffset(offset: bigint) {
    assert(offset >= this.#nextOffset, `the log end offset decreases from ${this.#nextOffset} to ${offset}`);
    this.#nextOffset = offset;
  }

  get confirmedOffset(): bigint {
    return this.#confirmedOffset;
  }

  /**
   * Remembers that a client got a successful response for the topic change at this metadata offset. A broker must apply this change before
   * it is unfenced.
   */
  rememberConfirmedChange(offset: bigint): void {
    if (offset > this.#confirmedOffset) this.#confirmedOffset = offset;
  }

  offsetToUnfence(brokerId: number): bigint {
    const fencedAt = this.#fencedAt.get(brokerId) ?? -1n;
    return fencedAt > this.#confirmedOffset ? fencedAt : this.#confirmedOffset;
  }

  similarTopics(name: string): Iterable<string> {
    return this.#collisions.get(this.#collisionKeyOf(name)) ?? [];
  }

  /** Creates the metadata records that a new controller writes first. */
  bootstrap(): MetadataRecord[] {
    return bootstrapRecords(this);
  }

  /** Creates the records that fence all brokers whose session has timed out. */
  fenceExpiredBrokers(now: number): Steps<MetadataRecord[]> {
    return expiredBrokerRecords(this, now);
  }

  /** Ids of the unfenced brokers whose session has expired. */
  expiredBrokerIds(now: number): number[] {
    return findExpiredBrokers(this, now).map(({ id }) => id);
  }

  /** Creates the records that make preferred replicas the leaders again, if auto.leader.rebalance.enable is set. */
  *balanceLeaders(mayLead?: (brokerId: number) => boolean): Steps<MetadataRecord[]> {
    const isEnabled = this.configs.broker(this.#image, 'auto.leader.rebalance.enable');
    return isEnabled ? yield* balanceLeaders(this, mayLead) : [];
  }

  /** Creates the records that fence a broker whose process has crashed, before its session times out. */
  fenceCrashedBroker(brokerId: number, brokerEpoch: bigint): Steps<MetadataRecord[]> {
    return crashedBrokerRecords(this, brokerId, brokerEpoch);
  }

  /** Monotonic time when the next broker session expires; undefined if all brokers are fenced. */
  nextSessionExpiry(): number | undefined {
    const ends = this.#image.brokers.all().flatMap((broker) => (broker.fenced ? [] : [this.sessions.expiryOf(broker.id) ?? 0]));
    return ends.length === 0 ? undefined : Math.min(...ends);
  }

  /**
   * Applies records to a copy of the metadata, which validates them. Call this before the records are appended. A record in the metadata
   * log that cannot be applied would stop all brokers, and stop them again at every restart.
   * @throws AssertionError if a record contradicts the metadata
   */
  *prepare(records: readonly MetadataRecord[]): Steps<ImageBuilder> {
    const builder = new ImageBuilder(this.#image);
    for (const record of records) {
      builder.apply(record);
      yield;
    }
    yield* builder.calculateDelta();
    return builder;
  }

  /**
   * Replaces the metadata after the records were appended. No other method changes the metadata.
   * @param prepared the result of {@link prepare} for the records
   * @param lastOffset offset of the last record
   */
  apply(prepared: ImageBuilder, lastOffset: bigint, now: number): void {
    const { image, delta } = prepared.finish({ offset: lastOffset, leaderEpoch: this.#leaderEpoch, timestamp: this.#image.timestamp });
    this.#image = image;
    this.nextOffset = lastOffset + 1n;
    this.updateDerivedState(delta, now);
  }

  updateDerivedState(delta: MetadataDelta, now: number): void {
    this.replicaCounts.applyDelta(delta);
    for (const topic of delta.topics.deleted) this.#removeCollisionKey(topic.name);
    for (const topic of delta.topics.created) this.addCollisionKey(topic.name);
    for (const { id, before, after } of delta.brokers) {
      if (!after?.fenced || before?.epoch !== after.epoch) this.#fencedAt.delete(id);
      else if (!before.fenced) this.#fencedAt.set(id, this.#image.offset);
      if (after === undefined) this.sessions.end(id);
      else if (before?.epoch !== after.epoch) this.sessions.startSession(id, after.epoch, now);
      else if (after.fenced && !before.fenced) this.sessions.end(id);
    }
  }

  #collisionKeyOf(name: string): string {
    return collisionKey(this.settings.nameRules.ignoresCase ? name.toLowerCase() : name);
  }

  addCollisionKey(name: string): void {
    if (!canCollide(name) && !this.settings.nameRules.ignoresCase) return;
    const key = this.#collisionKeyOf(name);
    getOrInsert(this.#collisions, key, () => new Set()).add(name);
  }

  #removeCollisionKey(name: string): void {
    const key = this.#collisionKeyOf(name);
    const names = this.#collisions.get(key);
    names?.delete(name);
    if (names?.size === 0) this.#collisions.delete(key);
  }
}
