import type { SeededRandom } from '#platform/seeded-random.ts';

/** Delay, packet loss and resets in one direction between two hosts. */
export interface LinkConditions {
  /** Minimum network delay in milliseconds. */
  minDelayMs: number;
  /** Mean of an additional random delay in milliseconds, which is exponentially distributed. */
  meanExtraDelayMs: number;
  /** Probability that a TCP segment is lost. TCP retransmits lost segments, so applications see delays, and a timeout after many losses. */
  lossProbability: number;
  /** Probability that a TCP segment is delivered in two parts. */
  splitProbability: number;
  /** Probability that sending a TCP segment resets the connection. A part of this segment may still arrive. */
  resetProbability: number;
  /** The bandwidth of each connection. */
  bytesPerSecond: number;
  /** Whether attempts to connect in this direction get no response, as behind a firewall. Open connections still work. */
  dropsNewConnections: boolean;
}

export const defaultConditions: LinkConditions = {
  minDelayMs: 0.1,
  meanExtraDelayMs: 0.2,
  lossProbability: 0,
  splitProbability: 0.05,
  resetProbability: 0,
  bytesPerSecond: Number.POSITIVE_INFINITY,
  dropsNewConnections: false,
};

/** Network conditions between processes on the same host. */
export const loopbackConditions: LinkConditions = { ...defaultConditions, minDelayMs: 0.01, meanExtraDelayMs: 0.02 };

const firstRetransmissionMs = 200;
const maxRetransmissions = 6;

/** The network in one direction between two simulated hosts. */
export class Link {
  readonly from: string;
  readonly to: string;
  conditions: LinkConditions;
  /** True during a network partition. All traffic is dropped, and neither end is notified. */
  cut = false;
  /** Streams that wait for the end of a network partition to send data or acknowledgements. */
  readonly waiting = new Set<{ retransmit(): void }>();

  constructor(from: string, to: string, conditions: LinkConditions) {
    this.from = from;
    this.to = to;
    this.conditions = conditions;
  }

  /**
   * Returns a random delay for a TCP segment in microseconds, including retransmissions. Returns undefined if all retransmissions are lost
   * too.
   */
  delayUs(random: SeededRandom): number | undefined {
    const { minDelayMs, meanExtraDelayMs, lossProbability } = this.conditions;
    let delayMs = minDelayMs + random.exponential(meanExtraDelayMs);
    for (let retransmissions = 0; random.chance(lossProbability); retransmissions++) {
      if (retransmissions === maxRetransmissions) return undefined;
      delayMs += firstRetransmissionMs * 2 ** retransmissions;
    }
    return delayMs * 1000;
  }
}
