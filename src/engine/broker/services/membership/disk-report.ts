import { areAllDirectoriesCordoned, type MetadataImage } from '#metadata';
import type { DiskMonitor } from '#storage';

export interface DiskReportOptions {
  readonly nodeId: number;
  readonly directoryId: string;
  readonly monitor: Pick<DiskMonitor, 'isCordoned' | 'rejectsAllWrites' | 'typicalSyncMs' | 'probeIfIdle'>;
  readonly image: () => MetadataImage;
}

/**
 * Reports a full or hung disk to the controller in heartbeats, so that other brokers become the leaders of this broker's partitions. A
 * broker with a full disk reports its log directory as cordoned (KIP-1066), but stays unfenced and serves reads. If the disk hangs or has
 * no free space at all, the broker cannot apply metadata. The broker then asks the controller to fence it.
 */
export class DiskReport {
  readonly #options: DiskReportOptions;

  constructor(options: DiskReportOptions) {
    this.#options = options;
  }

  /** Value of the field `cordonedLogDirs` in heartbeats: the log directory if its disk rejects new records. */
  get cordonedLogDirs(): string[] {
    const { monitor, directoryId } = this.#options;
    return monitor.isCordoned ? [directoryId] : [];
  }

  /**
   * Returns the field `typicalSyncMs` of a heartbeat. If the disk is marked as slow and is idle, also starts a test write. Otherwise, an
   * idle broker could never show that its disk has recovered.
   */
  measureSyncMs(): number {
    const { monitor, image, nodeId } = this.#options;
    if (image().brokers.get(nodeId)?.hasSlowDisk) monitor.probeIfIdle();
    return Math.round(monitor.typicalSyncMs ?? -1);
  }

  /**
   * Whether this broker must ask the controller to fence it. True if its disk rejects even metadata writes, and another broker can take
   * over its partitions. If no broker can take over, this broker stays unfenced and keeps serving reads.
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
