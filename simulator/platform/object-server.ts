import type { Clock } from '#platform/clock.ts';
import { type ObjectStore, ObjectStoreError, type StoredObject } from '#platform/object-store.ts';
import type { SeededRandom } from '#platform/seeded-random.ts';
import { MemoryObjectStore } from './object-store.ts';
import type { SimulatedWorld } from './world.ts';

const timeoutMs = 250;
/** Objects per page of a listing. A listing is not a snapshot, because each page is a separate request. */
const pageSize = 25;

/** The ways in which a request fails. The client cannot tell them apart. */
const failures = ['lost request', 'lost response', 'late request'] as const;

/** A simulated object storage server. Requests take time, and can fail before or after they have taken effect. */
export class SimulatedObjectServer {
  /** The objects, without delays or faults. */
  readonly store = new MemoryObjectStore();
  /** The hosts that cannot reach the server. */
  readonly unreachableFrom = new Set<string>();
  /**
   * Injected faults. `probability` is the failure rate of writes and deletions. A delayed request can take effect up to `maxLateMs` after
   * its timeout, even if its sender has crashed.
   */
  faults: { readonly probability: number; readonly maxLateMs: number } | undefined;
  /** An injected fault. With 'full', all writes fail. With 'refused', the store rejects the credentials, so all requests fail. */
  condition: 'full' | 'refused' | undefined;
  /** Writes fail if the name of the object starts with this. */
  unwritablePrefix: string | undefined;
  /** Probability that a bit of an upload is flipped in transit. */
  damageProbability = 0;
  /** Whether the server stores a damaged upload, instead of rejecting it. */
  ignoresChecksums = false;
  /** Objects that exist on the server, but that it reports as missing. If `isUnlisted` is true, listings omit the object too. */
  readonly denied = new Map<string, { readonly isUnlisted: boolean }>();
  /** Average delay of a request, and of a response. */
  meanDelayMs: number;
  /** Hosts whose requests never fail. */
  readonly reliableHosts = new Set<string>();
  /** Called after each write. @param previous the content of the object before the write */
  onWritten: ((name: string, previous: Buffer | undefined) => void) | undefined;
  /** Called for each notable event, such as `late request (put)`. */
  onEvent: ((what: string) => void) | undefined;
  readonly #world: SimulatedWorld;
  readonly #random: SeededRandom;

  constructor(world: SimulatedWorld, { meanDelayMs }: { readonly meanDelayMs: number }) {
    this.#world = world;
    this.#random = world.random.fork('object server');
    this.meanDelayMs = meanDelayMs;
  }

  /** Creates a client for the process that runs on a host. */
  connect(host: string): ObjectStore {
    const { store } = this;
    const { clock } = this.#world.node(host).platform;
    const { denied } = this;
    const send = <Result>(operation: string, act: () => Promise<Result>) =>
      this.#send(host, clock, operation, async () => {
        const { condition } = this;
        if (condition === 'refused' || (condition === 'full' && operation === 'put'))
          throw new ObjectStoreError(condition, `${store.location} is ${condition === 'full' ? 'full' : 'refusing the credentials'}`);
        return act();
      });
    return {
      location: store.location,
      put: (name, parts, options) =>
        send('put', async () => {
          if (this.unwritablePrefix !== undefined && name.startsWith(this.unwritablePrefix))
            throw new ObjectStoreError('unavailable', `${store.location} cannot store ${name}`);
          const previous = store.objects.get(name);
          await store.put(name, this.#transfer(parts), options);
          this.onWritten?.(name, previous);
        }),
      rejectsDamagedUploads: () => send('put', async () => !this.ignoresChecksums),
      get: (name, range) =>
        send('get', async () => {
          if (denied.has(name)) throw new ObjectStoreError('missing', `${store.location}/${name} does not exist`);
          return store.get(name, range);
        }),
      async *list(folder, { after = '', limit = Number.POSITIVE_INFINITY } = {}) {
        const isListed = ({ name }: StoredObject) => denied.get(name)?.isUnlisted !== true;
        for (let [last, left] = [after, limit]; left > 0; left -= pageSize) {
          const [count, options] = [Math.min(left, pageSize), { after: last, limit: pageSize + denied.size }];
          const page = await send('list', async () =>
            (await Array.fromAsync(store.list(folder, options))).filter(isListed).slice(0, count),
          );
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

  /**
   * Returns the bytes of an upload as the server stores them, possibly damaged in transit. @throws ObjectStoreError if the server detects
   * the damage
   */
  #transfer(parts: readonly Uint8Array[]): readonly Uint8Array[] {
    if (this.damageProbability === 0 || !this.#random.chance(this.damageProbability)) return parts;
    this.onEvent?.('damaged upload');
    if (!this.ignoresChecksums) throw new ObjectStoreError('unavailable', `${this.store.location} has got a wrong checksum`);
    const bytes = Buffer.concat(parts);
    bytes[this.#random.below(bytes.length)]! ^= 1;
    return [bytes];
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
    // Make reads fail ten times less often than writes and deletions. After each failure, a client does many reads. With equal failure
    // rates, it would rarely reach its next write or deletion.
    return this.#random.chance((this.faults?.probability ?? 0) / (isChange ? 1 : 10))
      ? failures[this.#random.below(failures.length)]
      : undefined;
  }

  #drawDelayMs(): number {
    return this.#random.exponential(this.meanDelayMs);
  }
}
