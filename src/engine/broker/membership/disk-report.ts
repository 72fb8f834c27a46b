import { areAllDirectoriesCordoned, type MetadataImage } from '#metadata';
import type { DiskMonitor } from '#storage';

export interface DiskReportOptions {
  readonly nodeId: number;
  readonly directoryId: string;
  readonly monitor: Pick<DiskMonitor, 'rejectsRecords' | 'rejectsAllWrites' | 'typicalSyncMs' | 'probeIfIdle'>;
  readonly image: () => MetadataImage;
}

/**
 * Reports a full or hung disk to the controller in heartbeats, so that other brokers become the leaders of this broker's partitions. A
 * broker with a full disk reports its log directory as cordoned (KIP-1066), but stays unfenced and serves reads. A broker whose disk hangs
 * or has no free space at all cannot apply metadata, so it asks the controller to fence it.
 */
export class DiskReport {
  readonly #options: DiskReportOptions;

  constructor(options: DiskReportOptions) {
    this.#options = options;
  }

  /** Value of the field `cordonedLogDirs` in heartbeats: the log directory if its disk rejects new records. */
  get cordonedLogDirs(): string[] {
    const { monitor, directoryId } = this.#options;
    return monitor.rejectsRecords ? [directoryId] : [];
  }

  /** Returns the field `typicalSyncMs` of a heartbeat. Probes a disk that is marked as slow, so that an idle broker can return. */
  measureSyncMs(): number {
    const { monitor, image, nodeId } = this.#options;
    if (image().brokers.get(nodeId)?.hasSlowDisk) monitor.probeIfIdle();
    return Math.round(monitor.typicalSyncMs ?? -1);
  }

  /**
   * True if this broker must ask the controller to fence it: its disk accepts no writes, not even of metadata, and another broker can
   * become the leader of its partitions. If there is no such broker, this broker stays unfenced and continues to serve reads.
   */
  get wantsFence(): boolean {
    const { monitor, image, nodeId } = this.#options;
    return (
      monitor.rejectsAllWrites &&
      image()
        .brokers.all()
        .some((broker) => broker.id !== nodeId && !broker.fenced && !areAllDirectoriesCordoned(broker))
    );
  }
}
