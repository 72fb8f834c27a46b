import type { BrokerImage, MetadataImage } from '../image/image.ts';

/** A disk is slow if its fsyncs take at least this long, and {@link slowRatio} times as long as those of its peers. */
const slowFloorMs = 100;
const slowRatio = 5;
/** How long a verdict must last before the controller acts on it. Each change moves leaders, which disturbs clients. */
const confirmationMs = { slow: 12_000, normal: 30_000, normalAgain: 600_000 };
/** An older heartbeat says nothing about the disk. */
const maxReportAgeMs = 6000;
/** For how long the controller remembers a move that has not helped. */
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
  /** The longest fsync time for which the broker was judged slow, in the phase that has led to its mark. 0 if there is none. */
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
 * Decides from the fsync times in heartbeats which broker, at most one, has a slow disk. Unlike sessions, the times survive fencing,
 * because a very slow disk also hangs at times.
 */
export class DiskComparison {
  readonly #reports = new Map<number, Report>();
  /** The fsync time that the load of the leaders has caused on one disk after another. */
  #load = { syncMs: 0, until: 0 };
  /** When each broker has last lost its mark. A disk that is fast only without load would take its leaders back every minute. */
  readonly #clearedAt = new Map<number, number>();

  /** Notes the fsync time in a heartbeat. @returns the sender's mark, or another broker's mark that must be cleared first */
  report(image: MetadataImage, broker: BrokerImage, syncMs: number | undefined, now: number): Mark {
    const peers = image.brokers.all().filter(({ id }) => id !== broker.id);
    // Old measurements can only clear a mark, so that a broker also returns while its peers are idle.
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

  /** Whether a mark ends because a second disk is slow: the marked broker is gone, its disk is by far the better one, or it has recovered. */
  #endsMark(marked: BrokerImage, secondMs: number, secondSince: number, now: number): boolean {
    const first = this.#recentReport(marked, now);
    if (first === undefined) return true;
    const isMuchSlower = first.worstMs > 0 && secondMs >= slowRatio * first.worstMs;
    if (!isMuchSlower && first.verdict !== 'normal') return false;
    // Unless both were slow together, the slowness has followed the leaders. Another move would only carry it on.
    const wereBothSlow = first.verdictSince - secondSince > confirmationMs.slow;
    if (!isMuchSlower && !wereBothSlow) this.#load = { syncMs: Math.max(secondMs, first.worstMs), until: now + memoryMs };
    // The next heartbeat of the first broker must not take the mark back.
    this.#reports.set(marked.id, { ...first, verdictSince: now });
    return true;
  }

  #recentReport({ id, epoch }: BrokerImage, now: number): Report | undefined {
    const report = this.#reports.get(id);
    return report?.brokerEpoch === epoch && now - report.at <= maxReportAgeMs ? report : undefined;
  }
}
