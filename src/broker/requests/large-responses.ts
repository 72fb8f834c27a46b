import { type Scheduler, Semaphore } from '#platform';
import type { Api } from '#protocol';
import type { Caller } from './caller.ts';

/** The APIs that describe the state of the cluster. A request of a few bytes can have a response of many megabytes. */
const describingApis = /^(Metadata|OffsetFetch|List(?!Offsets))|Describe/;
/** Number of responses of one API that are built at the same time. */
const maxParallelResponses = 2;

/**
 * Limits how many large responses are half built. The scheduler lets paused work take turns, so without a limit, a thousand requests would
 * all hold their responses before the first one ends. The memory budget cannot count them, because their size is known only at the end.
 */
export class LargeResponses {
  readonly #scheduler: Scheduler;
  readonly #permits: ReadonlyMap<Api, Semaphore>;

  constructor(apis: readonly Api[], scheduler: Scheduler) {
    this.#scheduler = scheduler;
    this.#permits = new Map(apis.filter(({ name }) => describingApis.test(name)).map((api) => [api, new Semaphore(maxParallelResponses)]));
  }

  /** Calls `respond`, which handles a request and encodes its response. Returns 'close' if the client disconnects before its turn. */
  run<Result>(api: Api, caller: Caller, respond: () => Result | Promise<Result>): Result | Promise<Result | 'close'> {
    const permits = this.#permits.get(api);
    if (permits === undefined || caller.brokerId !== undefined) return respond();
    const turn = permits.acquire(caller.connection?.signal);
    if (turn === undefined) return this.#runWithPermit(permits, respond);
    return turn.then(
      () => this.#runWithPermit(permits, respond),
      () => 'close',
    );
  }

  #runWithPermit<Result>(permits: Semaphore, respond: () => Result | Promise<Result>): Result | Promise<Result> {
    let response: Result | Promise<Result> | undefined;
    try {
      response = respond();
      return response;
    } finally {
      // If no work is paused, the request waits for something else, such as a new topic. It must not block others then.
      if (response instanceof Promise) void this.#scheduler.untilIdle(response).then(() => permits.release());
      else permits.release();
    }
  }
}
