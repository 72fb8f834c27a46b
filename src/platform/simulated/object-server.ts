import type { Clock } from '../clock.ts';
import { type ObjectStore, ObjectStoreError } from '../object-store.ts';
import { MemoryObjectStore } from './object-store.ts';
import type { SeededRandom } from './random.ts';
import type { SimulatedWorld } from './world.ts';

const timeoutMs = 250;
/** A listing is no snapshot: each page is a request of its own. */
const pageSize = 25;

/** The ways in which a request fails. The client cannot tell them apart. */
const failures = ['lost request', 'lost response', 'late request'] as const;

/** A simulated object storage server. Requests take time, and can fail before or after they have taken effect. */
export class SimulatedObjectServer {
  /** The objects, without delays or faults. */
  readonly store = new MemoryObjectStore();
  /** The hosts that cannot reach the server. */
  readonly unreachableFrom = new Set<string>();
  /** How often writes and deletions fail, and how long after its timeout a late request can take effect. Its sender may be dead by then. */
  faults: { readonly probability: number; readonly maxLateMs: number } | undefined;
  /** Hosts whose requests never fail. */
  readonly reliableHosts = new Set<string>();
  /** Called after each write. @param previous the content that it has replaced */
  onWritten: ((name: string, previous: Buffer | undefined) => void) | undefined;
  /** Called for each notable event, such as `late request (put)`. */
  onEvent: ((what: string) => void) | undefined;
  readonly #world: SimulatedWorld;
  readonly #random: SeededRandom;
  readonly #meanDelayMs: number;

  /** @param options.meanDelayMs average delay of a request, and of a response */
  constructor(world: SimulatedWorld, { meanDelayMs }: { readonly meanDelayMs: number }) {
    this.#world = world;
    this.#random = world.random.fork('object server');
    this.#meanDelayMs = meanDelayMs;
  }

  /** Creates a client for the process that runs on a host. */
  connect(host: string): ObjectStore {
    const { store } = this;
    const { clock } = this.#world.node(host).platform;
    const send = <Result>(operation: string, act: () => Promise<Result>) => this.#send(host, clock, operation, act);
    return {
      location: store.location,
      put: (name, parts, options) =>
        send('put', async () => {
          const previous = store.objects.get(name);
          await store.put(name, parts, options);
          this.onWritten?.(name, previous);
        }),
      get: (name, range) => send('get', () => store.get(name, range)),
      async *list(folder, { after = '', limit = Number.POSITIVE_INFINITY } = {}) {
        for (let [last, left] = [after, limit]; left > 0; left -= pageSize) {
          const options = { after: last, limit: Math.min(left, pageSize) };
          const page = await send('list', () => Array.fromAsync(store.list(folder, options)));
          yield* page;
          if (page.length < pageSize) return;
          last = page.at(-1)!.name;
        }
      },
      delete: (name) =>
        send('delete', () => {
          if (store.objects.has(name)) this.onEvent?.(`deleted ${name.split('/')[0]}`);
          return store.delete(name);
        }),
      close() {},
    };
  }

  #send<Result>(host: string, clock: Clock, operation: string, act: () => Promise<Result>): Promise<Result> {
    const random = this.#random;
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const failure = this.#drawFailure(host, operation === 'put' || operation === 'delete');
    if (failure !== undefined) {
      this.onEvent?.(`${failure} (${operation})`);
      const error = new ObjectStoreError('unavailable', `${this.store.location} does not respond`);
      clock.after(random.chance(0.5) ? timeoutMs : this.#drawDelayMs(), () => reject(error));
    }
    if (failure === 'lost request') return promise;
    const lateMs = failure === 'late request' ? random.below(timeoutMs + this.faults!.maxLateMs) : 0;
    this.#world.after(this.#drawDelayMs() + lateMs, () => {
      const respond = (settle: () => void) => failure === undefined && clock.after(this.#drawDelayMs(), settle);
      act().then(
        (result) => respond(() => resolve(result)),
        (error: unknown) => respond(() => reject(error)),
      );
    });
    return promise;
  }

  #drawFailure(host: string, isChange: boolean): (typeof failures)[number] | undefined {
    if (this.reliableHosts.has(host)) return undefined;
    if (this.unreachableFrom.has(host)) return 'lost request';
    // A client reads much after each failure. If reads failed as often, it would rarely get to the next change.
    return this.#random.chance((this.faults?.probability ?? 0) / (isChange ? 1 : 10))
      ? failures[this.#random.below(failures.length)]
      : undefined;
  }

  #drawDelayMs(): number {
    return this.#random.exponential(this.#meanDelayMs);
  }
}
