import { networkOf } from '#platform';

/** Maximum number of probes without a login that wait at the same time. */
export const maxWaitingProbes = 16;

/** The place of a probe that waits. */
interface ProbeWait {
  /** Aborts if the probe must respond now, because a newer probe needs its place. */
  readonly signal: AbortSignal;
  leave(): void;
}

/**
 * Limits the probes that wait without a login. A new probe takes the place of the oldest probe from the client address with the most
 * probes. So a stranger cannot keep the probe of an operator or a Kubernetes hook from waiting.
 */
export class WaitingProbes {
  /** The client address of each probe, oldest first. */
  readonly #sources = new Map<AbortController, string>();

  /** @param placeCount the places for logins. Each probe holds one for minutes, so the probes get at most a quarter of them */
  enter(host: string, placeCount = Number.POSITIVE_INFINITY): ProbeWait {
    const own = new AbortController();
    this.#sources.set(own, networkOf(host));
    if (this.#sources.size > Math.min(maxWaitingProbes, placeCount / 4)) {
      const groups = Map.groupBy(this.#sources.keys(), (probe) => this.#sources.get(probe));
      const [oldest] = groups.values().reduce((largest, group) => (group.length > largest.length ? group : largest));
      this.#sources.delete(oldest!);
      oldest!.abort();
    }
    return { signal: own.signal, leave: () => this.#sources.delete(own) };
  }
}
