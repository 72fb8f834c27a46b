import { NetworkError } from '#platform';

/** The requests of this library that wait for one broker. A killed broker never responds, because its timers have stopped. */
export class PendingRequests {
  readonly #rejects = new Set<(error: NetworkError) => void>();

  /** @throws NetworkError ECONNRESET if {@link rejectAll} is called first */
  async untilResponse<Response>(response: Promise<Response>): Promise<Response> {
    const { promise, reject } = Promise.withResolvers<never>();
    this.#rejects.add(reject);
    try {
      return await Promise.race([response, promise]);
    } finally {
      this.#rejects.delete(reject);
    }
  }

  /** Call this when the broker has stopped. */
  rejectAll(brokerId: number): void {
    for (const reject of this.#rejects) reject(new NetworkError('ECONNRESET', `broker ${brokerId} has stopped before it responded`));
  }
}
