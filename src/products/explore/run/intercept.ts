/** Passes the requests of the services through the trace and the hooks of the fault. */
import { findErrors, type InterceptedRequest, type Outcome } from '#broker';
import type { FetchResponse } from '#protocol/apis/fetch.ts';
import type { OffsetFetchResponse } from '#protocol/apis/offset-fetch.ts';
import { isJoin } from '../faults/instances.ts';
import { reject } from '../faults/scripts.ts';
import type { FaultHooks, Stage } from '../faults/stage.ts';

type Handler = (stage: Stage, hooks: FaultHooks, received: InterceptedRequest) => Outcome;

export function intercept(stage: Stage, hooks: FaultHooks, received: InterceptedRequest): Outcome {
  const api = received.api.name;
  if (api === 'Produce' && stage.supervisor.isBurying) return reject(stage, received, undefined, 'UNKNOWN_SERVER_ERROR');
  // Never answer a crashed instance, so that it takes no records.
  if (isJoin(received) && !stage.supervisor.admits(received.connection)) return new Promise(() => {});
  const handle = handlers[api.endsWith('Heartbeat') ? 'Heartbeat' : api];
  return after(hooks.request?.(received), () => (handle === undefined ? received.serve() : handle(stage, hooks, received)));
}

const commit: Handler = ({ trace }, allHooks, received) => {
  const hooks = trace.isBystander((received.request as { groupId: string }).groupId) ? {} : allHooks;
  const commits = trace.commitsIn(received);
  return whenServed(
    after(hooks.commit?.(commits), () => received.serve()),
    (response) => {
      trace.noteCommits(received, commits, errorIn(response));
      hooks.committed?.(commits, errorIn(response));
      return response;
    },
  );
};

const handlers: Partial<Record<string, Handler>> = {
  Fetch({ trace }, hooks, received) {
    trace.noteFetch(received);
    return whenServed(received.serve(), async (served) => {
      let response = served as FetchResponse;
      // The last fetch of a stopped instance may still get records, which nobody reads.
      if (received.connection.isClosedByClient) return response;
      for (const delivery of trace.deliveriesIn(received, response)) {
        if (await hooks.deliver?.(delivery, received)) response = trace.without(delivery.partition, response);
        else trace.noteDelivery(received, delivery);
      }
      return response;
    });
  },

  async Produce({ trace, supervisor }, hooks, received) {
    const { isStarting } = supervisor.services;
    const writes = trace.noteWrites(received, isStarting);
    const step = isStarting ? undefined : trace.noteStep('kafka', received.connection, writes);
    const disturbed = step && (hooks.step?.(step)?.then((end) => end ?? received.serve()) ?? hooks.write?.(writes, received));
    if (disturbed !== undefined) supervisor.forgiveCrashes();
    const response = await (disturbed ?? received.serve());
    for (const write of writes) trace.noteWritten(write, errorIn(response));
    return response;
  },

  ListOffsets({ trace }, _, received) {
    trace.noteListOffsets(received);
    return received.serve();
  },

  OffsetCommit: commit,
  TxnOffsetCommit: commit,

  OffsetFetch: ({ trace }, _, received) =>
    whenServed(received.serve(), (response) => trace.withFirstPositions(received, response as OffsetFetchResponse)),

  Heartbeat: ({ trace, story }, _, received) =>
    whenServed(received.serve(), (response) => {
      if (errorIn(response) === 'UNKNOWN_MEMBER_ID') story.tell(`${trace.actorOf(received)} sends a heartbeat: UNKNOWN_MEMBER_ID`);
      return response;
    }),

  EndTxn: ({ trace, story }, _, received) =>
    whenServed(received.serve(), (response) => {
      const [verb, error] = [(received.request as { committed: boolean }).committed ? 'commits' : 'aborts', errorIn(response)];
      trace.activeAt = trace.now;
      story.tell(`the service ${verb} its transaction${error ? `: ${error}` : ''}`);
      return response;
    }),
};

function errorIn(response: Awaited<Outcome>): string | undefined {
  return response === 'close' ? 'no response' : findErrors(Object(response), () => undefined)[0]?.error;
}

/** Serves a request when `delay` has settled, or at once without a delay. */
function after(delay: Promise<unknown> | undefined, serve: () => Outcome): Outcome {
  return delay === undefined ? serve() : Promise.allSettled([delay]).then(serve);
}

/** Calls `change` with the response to a request, if the request has a response. */
export async function whenServed(outcome: Outcome, change: (response: object) => object | Promise<object>): Promise<Awaited<Outcome>> {
  const response = await outcome;
  return typeof response === 'object' && response !== null ? change(response) : response;
}
