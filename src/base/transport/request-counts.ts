import { shortText } from '#util';

/** Counts the requests of a client connection. Each request costs one update of a map. */
export class RequestCounts {
  /** The client id of the first request. Clients do not change it on a connection. */
  readonly clientId: string | null;
  /** Monotonic time of the first request. */
  readonly firstAt: number;
  /** Monotonic time of the last request. */
  lastAt: number;
  readonly #counts = new Map<number, number>();

  constructor(clientId: string | null, now: number) {
    this.clientId = clientId === null ? null : shortText(clientId);
    this.firstAt = now;
    this.lastAt = now;
  }

  add(apiKey: number, version: number, now: number): void {
    const key = apiKey * 256 + version;
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
    this.lastAt = now;
  }

  all(): { readonly apiKey: number; readonly version: number; readonly count: number }[] {
    return [...this.#counts].map(([key, count]) => ({ apiKey: key >> 8, version: key & 255, count }));
  }
}
