import type { Api } from '#protocol';
import { type FetchRequest, fetch } from '#protocol/apis/fetch.ts';
import { DurationHistogram } from '#util';

/**
 * Sender of a request. The latency metrics separate fetches of followers and of clients, as Kafka does with FetchFollower and
 * FetchConsumer.
 */
export type RequestSource = 'client' | 'follower';

/** Latency of the requests of one API version since the broker started. */
export interface RequestLatency {
  readonly api: Api;
  readonly version: number;
  readonly source: RequestSource;
  /** Time from the arrival of the request until its response is encoded. */
  readonly total: DurationHistogram;
  /** Time until the handler returned or started to wait. */
  readonly local: DurationHistogram;
  /** Time that the handler waited for the disk, other brokers or new records. */
  readonly remote: DurationHistogram;
}

/** Request latency histograms by API, version and sender. */
export class RequestLatencies {
  readonly #times = new Map<number, RequestLatency>();

  of(api: Api, version: number, request: unknown): RequestLatency {
    const source = api.key === fetch.key && isFromFollower(request as FetchRequest) ? 'follower' : 'client';
    const key = (api.key * 64 + version) * 2 + (source === 'client' ? 0 : 1);
    let time = this.#times.get(key);
    if (time === undefined) {
      time = { api, version, source, total: new DurationHistogram(), local: new DurationHistogram(), remote: new DurationHistogram() };
      this.#times.set(key, time);
    }
    return time;
  }

  all(): readonly RequestLatency[] {
    return [...this.#times.values()];
  }
}

/** Followers send their broker id as the replica id, and clients send -1. Since version 15, the replica id is in `replicaState`. */
function isFromFollower({ replicaId, replicaState }: FetchRequest): boolean {
  return Math.max(replicaId, replicaState.replicaId) >= 0;
}
