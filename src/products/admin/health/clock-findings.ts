import { formatBrokerIds } from '#text';
import { type Finding, unknown } from './finding.ts';

/**
 * The estimated difference between a broker's clock and this machine's clock. The real difference may be larger. Positive if the broker's
 * clock is ahead, negative if it is behind.
 */
export interface ClockSkew {
  readonly id: number;
  /** Undefined if the broker has not reported its time. */
  readonly skewMs: number | undefined;
}

const skewThresholdMs = 5_000;

/**
 * Estimates the difference between a broker's clock and this machine's clock from the `Date` header of an HTTP response. The header is
 * truncated to seconds, and the network delay is unknown. So the real difference may be larger than the result.
 * @returns undefined if the header is not a date
 */
export function minimumSkewMs(date: string | undefined, sentAt: number, receivedAt: number): number | undefined {
  const brokerTime = date === undefined ? Number.NaN : Date.parse(date);
  if (Number.isNaN(brokerTime)) return undefined;
  if (brokerTime > receivedAt) return brokerTime - receivedAt;
  return Math.min(0, brokerTime + 999 - sentAt);
}

/** Reports clock skew. The clocks count as right only if each of these brokers has reported its time. */
export function clockFindings(clocks: readonly ClockSkew[]): Finding[] {
  const findings = clocks.flatMap(({ id, skewMs = 0 }): Finding[] => {
    if (Math.abs(skewMs) <= skewThresholdMs) return [];
    const seen = `${Math.round(Math.abs(skewMs) / 1000)} s ${skewMs > 0 ? 'ahead of' : 'behind'} this machine's`;
    const advice = 'Synchronize both machines with NTP. Record timestamps, time-based retention and lookups by time depend on them.';
    return [{ what: `Clock of broker ${id}`, level: 'warn', seen, advice }];
  });
  const silent = clocks.filter(({ skewMs }) => skewMs === undefined).map(({ id }) => id);
  if (clocks.length === 0) return [unknown('Clocks', 'no broker is reachable')];
  if (silent.length > 0) return [...findings, unknown('Clocks', `${formatBrokerIds(silent)} did not report the time over HTTP`)];
  return findings.length > 0 ? findings : [{ what: 'Clocks', level: 'ok', seen: `within ${skewThresholdMs / 1000} s of this machine's` }];
}
