import type { BrokerImage, MetadataImage } from '../image/image.ts';

/** A disk is slow if its fsyncs take at least this long, and {@link slowRatio} times as long as those of its peers. */
const slowFloorMs = 100;
const slowRatio = 5;
/** How long a verdict must last before the controller acts on it. Each change moves leaders, which disturbs clients. */
const confirmationMs = { slow: 12_000, normal: 30_000 };
/** An older heartbeat says nothing about the disk. */
const maxReportAgeMs = 6000;

/** `unknown`: measurements are missing, or the disk is between the limits of the other two verdicts. */
type Verdict = 'slow' | 'normal' | 'unknown';

/**
 * Compares the typical fsync time of a broker with the lower median of its peers. A disk is normal below half the limit for slow disks.
 * @param peersMs undefined for each peer without a measurement
 */
export function judgeDisk(syncMs: number | undefined, peersMs: readonly (number | undefined)[]): Verdict {
  if (peersMs.length === 0) return 'normal';
  if (syncMs === undefined) return 'unknown';
  const known = peersMs.filter((ms) => ms !== undefined).sort((a, b) => a - b);
  const limitMs = Math.max(slowFloorMs, slowRatio * (known[(known.length - 1) >> 1] ?? 0));
  if (syncMs < limitMs / 2) return 'normal';
  return syncMs >= limitMs && known.length > 0 ? 'slow' : 'unknown';
}

interface Report {
  readonly brokerEpoch: bigint;
  readonly at: number;
  readonly syncMs: number | undefined;
  readonly lastKnownSyncMs: number | undefined;
  readonly verdict: Verdict;
  readonly verdictSince: number;
}

/** The fsync times in the brokers' heartbeats. Unlike sessions, they survive fencing, because a very slow disk also hangs at times. */
export class DiskComparison {
  readonly #reports = new Map<number, Report>();

  /** Notes the fsync time in a heartbeat. @returns the value that {@link BrokerImage.hasSlowDisk} should have */
  report(image: MetadataImage, broker: BrokerImage, syncMs: number | undefined, now: number): boolean {
    const peers = image.brokers.all().flatMap((peer) => (peer.id === broker.id ? [] : [this.#recentReport(peer, now)]));
    // Old measurements can only clear a mark, so that a broker also returns while its peers are idle.
    const peersMs = peers.map((peer) => (broker.hasSlowDisk ? peer?.lastKnownSyncMs : peer?.syncMs));
    const verdict = judgeDisk(syncMs, peersMs);
    const previous = this.#recentReport(broker, now);
    const verdictSince = previous?.verdict === verdict ? previous.verdictSince : now;
    const lastKnownSyncMs = syncMs ?? previous?.lastKnownSyncMs;
    this.#reports.set(broker.id, { brokerEpoch: broker.epoch, at: now, syncMs, lastKnownSyncMs, verdict, verdictSince });
    return verdict === 'unknown' || now - verdictSince < confirmationMs[verdict] ? broker.hasSlowDisk : verdict === 'slow';
  }

  #recentReport({ id, epoch }: BrokerImage, now: number): Report | undefined {
    const report = this.#reports.get(id);
    return report?.brokerEpoch === epoch && now - report.at <= maxReportAgeMs ? report : undefined;
  }
}
