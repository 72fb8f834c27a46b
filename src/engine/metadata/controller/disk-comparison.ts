import type { BrokerImage, MetadataImage } from '../image/image.ts';

/**
 * A disk is slow if its fsyncs take at least this long. They must also take at least {@link slowRatio} times as long as on the other
 * brokers.
 */
const slowFloorMs = 100;
const slowRatio = 5;
/**
 * How long a disk must stay slow or normal before the controller marks or unmarks it. Each such change moves leaders, which disturbs
 * clients.
 */
const confirmationMs = { slow: 12_000, normal: 30_000, normalAgain: 600_000 };
/** Fsync times in heartbeats that are older than this are ignored. */
const maxReportAgeMs = 6000;
/** How long the controller remembers that moving leaders off a slow disk has not helped. */
const memoryMs = 3_600_000;

/**
 * How a disk compares with the disks of the other brokers. `unknown` means that measurements are missing, or that the fsync time is between
 * the thresholds for `normal` and `slow`.
 */
type Verdict = 'slow' | 'normal' | 'unknown';

/**
 * Judges a broker's disk by comparing its typical fsync time with the median of the other brokers. For an even number of values, uses the
 * lower median. A disk is normal if its fsync time is below half the threshold for slow disks.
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
  /**
   * The highest fsync time since the disk last became slow, or 0 if there is none. The value is kept while the broker is marked as slow.
   */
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
 * Compares the fsync times in heartbeats, and marks at most one broker as having a slow disk. A fenced broker's fsync times are kept,
 * because a very slow disk also hangs occasionally.
 */
export class DiskComparison {
  readonly #reports = new Map<number, Report>();
  /**
   * An fsync time that the controller attributes to load, not to a bad disk. The controller sets it if it has moved the leaders off a slow
   * disk, and another disk has then become slow. Expires at `until`.
   */
  #load = { syncMs: 0, until: 0 };
  /**
   * When each broker's slow-disk mark was last cleared. A broker that is soon marked again stays marked for longer. Otherwise, a broker
   * whose disk is slow only under load would get its leaders back every minute.
   */
  readonly #clearedAt = new Map<number, number>();

  /**
   * Records the fsync time in a heartbeat. @returns whether the sender should be marked as slow. If another broker must be unmarked first,
   * returns that change instead
   */
  report(image: MetadataImage, broker: BrokerImage, syncMs: number | undefined, now: number): Mark {
    const peers = image.brokers.all().filter(({ id }) => id !== broker.id);
    // Use old measurements of peers only to unmark a slow disk, never to mark a disk as slow. A broker can then be unmarked even while its
    // peers are idle.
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
   * Whether to clear a broker's slow-disk mark, now that a second broker's disk is also slow. True if the marked broker has stopped
   * reporting or has recovered, or if the second disk is much slower.
   */
  #endsMark(marked: BrokerImage, secondMs: number, secondSince: number, now: number): boolean {
    const first = this.#recentReport(marked, now);
    if (first === undefined) return true;
    const isMuchSlower = first.worstMs > 0 && secondMs >= slowRatio * first.worstMs;
    if (!isMuchSlower && first.verdict !== 'normal') return false;
    // If the second disk became slow just when the first disk recovered, the cause is the load of the moved leaders. Remember this load,
    // because moving the leaders again would only slow down the next disk.
    const wereBothSlow = first.verdictSince - secondSince > confirmationMs.slow;
    if (!isMuchSlower && !wereBothSlow) this.#load = { syncMs: Math.max(secondMs, first.worstMs), until: now + memoryMs };
    // Restart the confirmation period for the broker that is no longer marked as slow. Otherwise, its next heartbeat could mark it again.
    this.#reports.set(marked.id, { ...first, verdictSince: now });
    return true;
  }

  #recentReport({ id, epoch }: BrokerImage, now: number): Report | undefined {
    const report = this.#reports.get(id);
    return report?.brokerEpoch === epoch && now - report.at <= maxReportAgeMs ? report : undefined;
  }
}
