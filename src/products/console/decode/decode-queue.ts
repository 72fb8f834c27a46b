import type { KafkaHttp } from '#http/client/index.ts';

type Request = Parameters<KafkaHttp['decodeData']>[0];
type Data = Request['data'][number];
export type DecodeResult = Awaited<ReturnType<KafkaHttp['decodeData']>>['results'][number];

const maxBatchItems = 200;
const maxBatchLength = 1024 * 1024;

/**
 * Sends keys or values to the server for decoding. Only one request is in flight at a time. The next request contains all items that were
 * added in the meantime.
 */
export class DecodeQueue {
  readonly #api: Pick<KafkaHttp, 'decodeData'>;
  readonly #request: Omit<Request, 'data'>;
  readonly #waiting: { readonly data: Data; resolve(result: DecodeResult): void; reject(error: unknown): void }[] = [];

  constructor(api: Pick<KafkaHttp, 'decodeData'>, request: Omit<Request, 'data'>) {
    this.#api = api;
    this.#request = request;
  }

  /** Rejects if the request fails. */
  decode(data: Data): Promise<DecodeResult> {
    if (this.#waiting.length === 0) setTimeout(() => void this.#sendAll());
    return new Promise((resolve, reject) => this.#waiting.push({ data, resolve, reject }));
  }

  async #sendAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      let length = 0;
      const data = this.#waiting
        .slice(0, maxBatchItems)
        .map((each) => each.data)
        .filter(({ base64 }, index) => (length += base64.length) <= maxBatchLength || index === 0);
      try {
        const { results } = await this.#api.decodeData({ ...this.#request, data });
        for (const result of results) this.#waiting.shift()!.resolve(result);
      } catch (error) {
        for (const { reject } of this.#waiting.splice(0, data.length)) reject(error);
      }
    }
  }
}
