import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { Steps } from '#util';
import { areAllDirectoriesCordoned, type BrokerImage } from '../image/image.ts';
import { applyRecords } from '../image/image-builder.ts';
import { supportsCordonedDirectories } from '../image/metadata-versions.ts';
import { metadataVersionOf } from '../image/records.ts';
import type { MetadataView } from './partition-change.ts';
import {
  electLeadersOfUnfencedBrokers,
  relieveSlowBroker,
  removeBrokersFromIsrs,
  removeCordonedBrokerFromIsrs,
  removeFailedReplicasFromIsrs,
} from './partition-records.ts';
import type { ControllerState } from './state.ts';

type RegistrationChange = {
  fenced?: -1 | 0 | 1;
  inControlledShutdown?: 0 | 1;
  logDirs?: string[];
  cordonedLogDirs?: string[];
  hasSlowDisk?: -1 | 1;
};

export function brokerRegistrationChange(broker: BrokerImage, change: RegistrationChange): MetadataRecord {
  return {
    name: 'BrokerRegistrationChangeRecord',
    value: {
      brokerId: broker.id,
      brokerEpoch: broker.epoch,
      fenced: 0,
      inControlledShutdown: 0,
      logDirs: [],
      cordonedLogDirs: null,
      hasSlowDisk: 0,
      ...change,
    },
  };
}

/** Applies records that are not appended yet to a copy of the metadata, so that further changes in the same request can depend on them. */
export function applyToView(view: MetadataView, records: readonly MetadataRecord[]): MetadataView {
  return { configs: view.configs, image: applyRecords(records, {}, view.image) };
}

/**
 * Fences brokers, so that clients stop using them. Elects other in-sync replicas as leaders of their partitions. A partition without
 * another in-sync replica has no leader until an eligible replica returns.
 */
export function* fencingRecords(
  view: MetadataView,
  brokers: readonly BrokerImage[],
  change: { inControlledShutdown?: 1 } = {},
): Steps<MetadataRecord[]> {
  if (brokers.length === 0) return [];
  const fences = brokers.map((broker) => brokerRegistrationChange(broker, { fenced: 1, ...change }));
  const ids = brokers.map(({ id }) => id);
  return [...fences, ...(yield* removeBrokersFromIsrs(applyToView(view, fences), ids))];
}

/** A fenced broker that can be unfenced. */
export interface JoiningBroker {
  readonly broker: BrokerImage;
  /** Ids of the broker's directories with a full or hung disk; null if the broker does not report them. */
  readonly cordoned: readonly string[] | null;
}

/** Unfences brokers, and elects leaders for their partitions that have no leader. */
export function* unfencingRecords(view: MetadataView, joining: readonly JoiningBroker[]): Steps<MetadataRecord[]> {
  const unfence = joining.flatMap(({ broker, cordoned }) => [
    brokerRegistrationChange(broker, { fenced: -1 }),
    ...cordonChange(view, broker, cordoned),
  ]);
  const ids = joining.map(({ broker }) => broker.id);
  return [...unfence, ...(yield* electLeadersOfUnfencedBrokers(applyToView(view, unfence), ids))];
}

/** Removes replicas in failed directories from their ISRs. Replicas of the broker in other directories are not affected. */
export function* directoryFailureRecords(view: MetadataView, broker: BrokerImage, offline: readonly string[]): Steps<MetadataRecord[]> {
  const left = broker.directories.filter((directory) => !offline.includes(directory));
  if (left.length === broker.directories.length) return [];
  const change = brokerRegistrationChange(broker, { logDirs: left });
  return [change, ...(yield* removeFailedReplicasFromIsrs(applyToView(view, [change]), { ...broker, directories: left }))];
}

/**
 * Stores a broker's cordoned directories in the metadata. A directory is cordoned if its disk is full or hung (KIP-1066). If all
 * directories are cordoned, the broker also leaves its ISRs, so that producers do not wait for it. It stays in an ISR if no other member
 * accepts records. It leaves only after it has applied its cordon. So a pause of all disks, which delays that record, shrinks no ISR.
 * @param cordoned null if the broker does not report cordoned directories
 * @param appliedOffset the last metadata offset that the broker has applied
 */
export function* cordonRecords(
  view: MetadataView,
  broker: BrokerImage,
  cordoned: readonly string[] | null,
  appliedOffset: bigint,
): Steps<MetadataRecord[]> {
  const change = cordonChange(view, broker, cordoned);
  const mustLeave = change.length === 0 && areAllDirectoriesCordoned(broker) && appliedOffset >= view.image.offset;
  return mustLeave ? yield* removeCordonedBrokerFromIsrs(view, broker.id) : change;
}

/**
 * Creates the record that changes the broker's cordoned directories. Returns no record if metadata.version is below 4.3, because the older
 * record format has no field for cordoned directories.
 */
function cordonChange({ image }: MetadataView, broker: BrokerImage, cordoned: readonly string[] | null): MetadataRecord[] {
  const known = broker.cordonedDirectories ?? [];
  const isKnown = cordoned === null || (known.length === cordoned.length && cordoned.every((id) => known.includes(id)));
  return isKnown || !supportsCordonedDirectories(metadataVersionOf(image))
    ? []
    : [brokerRegistrationChange(broker, { cordonedLogDirs: [...cordoned] })];
}

/**
 * Creates the records that mark or unmark a broker's disk as slow. If the disk is slow, other brokers take over as much of the broker's
 * work as they can.
 */
export function* slowDiskRecords(view: MetadataView, broker: BrokerImage, hasSlowDisk: boolean): Steps<MetadataRecord[]> {
  if (!hasSlowDisk) return broker.hasSlowDisk ? [brokerRegistrationChange(broker, { hasSlowDisk: -1 })] : [];
  if (broker.hasSlowDisk) return yield* relieveSlowBroker(view, broker.id);
  const mark = brokerRegistrationChange(broker, { hasSlowDisk: 1 });
  return [mark, ...(yield* relieveSlowBroker(applyToView(view, [mark]), broker.id))];
}

/**
 * Fences all brokers whose session has expired. All of them are fenced in one batch, so that no expired broker is elected to replace
 * another one.
 */
export function expiredBrokerRecords(state: ControllerState, now: number): Steps<MetadataRecord[]> {
  return fencingRecords(state, findExpiredBrokers(state, now));
}

/** Finds the unfenced brokers whose session has expired. */
export function findExpiredBrokers({ image, sessions }: ControllerState, now: number): BrokerImage[] {
  return image.brokers.all().filter((broker) => !broker.fenced && !sessions.isLive(broker.id, broker.epoch, now));
}

/** Fences a broker that is known to have crashed. Does nothing if the broker has already restarted and registered again. */
export function crashedBrokerRecords(state: ControllerState, brokerId: number, brokerEpoch: bigint): Steps<MetadataRecord[]> {
  const broker = state.image.brokers.get(brokerId);
  return fencingRecords(state, broker === undefined || broker.epoch !== brokerEpoch || broker.fenced ? [] : [broker]);
}
