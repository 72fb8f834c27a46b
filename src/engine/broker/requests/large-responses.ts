import { PausedWorkLimit, type Scheduler } from '#platform';
import type { Api } from '#protocol';
import type { Caller } from './caller.ts';

/** The APIs that describe the state of the cluster. A request of a few bytes can have a response of many megabytes. */
const describingApis = /^(Metadata|OffsetFetch|List(?!Offsets))|Describe/;

/**
 * Builds only a few large responses of each API at a time. The memory budget cannot limit these responses, because their size is known only
 * after they are built.
 */
export class LargeResponses {
  readonly #limits: ReadonlyMap<Api, PausedWorkLimit>;

  constructor(apis: readonly Api[], scheduler: Scheduler) {
    this.#limits = new Map(apis.filter(({ name }) => describingApis.test(name)).map((api) => [api, new PausedWorkLimit(scheduler)]));
  }

  appliesTo(api: Api): boolean {
    return this.#limits.has(api);
  }

  /**
   * Calls `respond`, which handles a request and encodes its response. The call may be queued. Returns 'close' if the client disconnects
   * while it is queued.
   */
  run<Result>(api: Api, caller: Caller, respond: () => Result | Promise<Result>): Result | 'close' | Promise<Result | 'close'> {
    const limit = this.#limits.get(api);
    if (limit === undefined || caller.brokerId !== undefined) return respond();
    return limit.run<Result | 'close'>((hasWaited) => (hasWaited && caller.connection?.closed ? 'close' : respond()));
  }
}
