import type { BrokerImage, MetadataImage } from '../image/image.ts';

/** A disk is slow if its fsyncs take at least this long, and {@link slowRatio} times as long as those of its peers. */
const slowFloorMs = 100;
const slowRatio = 5;
/** How long a verdict must last before the controller acts on it. Each change moves leaders, which disturbs clients. */
const confirmationMs = { slow: 12_000, normal: 30_000, normalAgain: 600_000 };
/** Fsync times in heartbeats that are older than this are ignored. */
const maxReportAgeMs = 6000;
/** How long the controller remembers that moving leaders has not helped. */
const memoryMs = 3_600_000;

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
  /** The highest fsync time that was judged slow, during the period that led to the broker being marked as slow. 0 if there is none. */
  readonly worstMs: number;
  readonly verdict: Verdict;
  readonly verdictSince: number;
}

/** The value that {@link BrokerImage.hasSlowDisk} of a broker should have. */
interface Mark {
  readonly broker: BrokerImage;
  readonly hasSlowDisk: boolean;
}

/**
 * Marks at most one broker as having a slow disk, based on the fsync times in heartbeats. Unlike sessions, these times are kept when a
 * broker is fenced, because a very slow disk also hangs at times.
 */
export class DiskComparison {
  readonly #reports = new Map<number, Report>();
  /** The fsync time that is caused by load and not by a bad disk, because it followed the leaders from one disk to the next. */
  #load = { syncMs: 0, until: 0 };
  /** When each broker was last unmarked. Without this, a disk that is fast only without load would get its leaders back every minute. */
  readonly #clearedAt = new Map<number, number>();

  /**
   * Records the fsync time of a heartbeat. @returns the mark that the sender should have, or the mark of another broker that must be
   * cleared first
   */
  report(image: MetadataImage, broker: BrokerImage, syncMs: number | undefined, now: number): Mark {
    const peers = image.brokers.all().filter(({ id }) => id !== broker.id);
    // Use old measurements of peers only to clear a mark, never to set one. A broker can then be unmarked even while its peers are idle.
    const peersMs = peers.map((peer) => this.#recentReport(peer, now)?.[broker.hasSlowDisk ? 'lastKnownSyncMs' : 'syncMs']);
    const verdict = judgeDisk(syncMs, peersMs);
    const previous = this.#recentReport(broker, now);
    const verdictSince = previous?.verdict === verdict ? previous.verdictSince : now;
    const lastKnownSyncMs = syncMs ?? previous?.lastKnownSyncMs;
    const worstMs = Math.max(
      verdict === 'slow' ? syncMs! : 0,
      (broker.hasSlowDisk || verdict === 'slow') && previous ? previous.worstMs : 0,
    );
    this.#reports.set(broker.id, { brokerEpoch: broker.epoch, at: now, syncMs, lastKnownSyncMs, worstMs, verdict, verdictSince });
    const unchanged = { broker, hasSlowDisk: broker.hasSlowDisk };
    if (verdict !== (broker.hasSlowDisk ? 'normal' : 'slow')) return unchanged;
    const clearedAt = this.#clearedAt.get(broker.id) ?? Number.NEGATIVE_INFINITY;
    const isRelapse = broker.hasSlowDisk && clearedAt < verdictSince && now - clearedAt < memoryMs;
    if (now - verdictSince < confirmationMs[isRelapse ? 'normalAgain' : verdict]) return unchanged;
    if (broker.hasSlowDisk) {
      this.#clearedAt.set(broker.id, now);
      return { broker, hasSlowDisk: false };
    }
    if (now < this.#load.until && syncMs! < slowRatio * this.#load.syncMs) return unchanged;
    const marked = peers.find(({ hasSlowDisk }) => hasSlowDisk);
    if (marked === undefined) return { broker, hasSlowDisk: true };
    return this.#endsMark(marked, syncMs!, verdictSince, now) ? { broker: marked, hasSlowDisk: false } : unchanged;
  }

  /**
   * Whether to unmark a broker because a second disk is slow. True if the marked broker is gone, has recovered, or has a much faster disk
   * than the second one.
   */
  #endsMark(marked: BrokerImage, secondMs: number, secondSince: number, now: number): boolean {
    const first = this.#recentReport(marked, now);
    if (first === undefined) return true;
    const isMuchSlower = first.worstMs > 0 && secondMs >= slowRatio * first.worstMs;
    if (!isMuchSlower && first.verdict !== 'normal') return false;
    // Unless both disks were slow at the same time, the cause is the load of the leaders. Moving them again would only slow down the next
    // disk.
    const wereBothSlow = first.verdictSince - secondSince > confirmationMs.slow;
    if (!isMuchSlower && !wereBothSlow) this.#load = { syncMs: Math.max(secondMs, first.worstMs), until: now + memoryMs };
    // Restart the confirmation time, so that the next heartbeat of the first broker does not mark it again.
    this.#reports.set(marked.id, { ...first, verdictSince: now });
    return true;
  }

  #recentReport({ id, epoch }: BrokerImage, now: number): Report | undefined {
    const report = this.#reports.get(id);
    return report?.brokerEpoch === epoch && now - report.at <= maxReportAgeMs ? report : undefined;
  }
}
