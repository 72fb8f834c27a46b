import type { Api, RequestInput, ResponseOf } from '#protocol';
import type { Side } from './side.ts';

/** A request that is sent to our broker and to Apache Kafka, to compare the responses. */
export interface ComparisonCase {
  readonly name: string;
  readonly api: Api;
  readonly version: number;
  request(side: Side): object;
  /** Saves ids from the response, such as a topic id, for later requests to the same broker. */
  keep?(response: never, side: Side): void;
  /** The request is repeated until its response passes this check, or until a timeout. */
  until?(response: never): boolean;
  /** Set to compare the first response, even if the broker is still loading a coordinator. */
  readonly isSentOnce?: true;
}

/** Declares a request to compare. Requests run in order, so a later one can depend on the effects of earlier ones. */
export function send<A extends Api>(
  name: string,
  api: A,
  version: number,
  request: RequestInput<A> | ((side: Side) => RequestInput<A>),
  keep?: (response: ResponseOf<A>, side: Side) => void,
): ComparisonCase {
  return {
    name,
    api,
    version,
    request: (typeof request === 'function' ? request : () => request) as ComparisonCase['request'],
    ...(keep === undefined ? {} : { keep: keep as ComparisonCase['keep'] & {} }),
  };
}

/** Declares a request that is repeated until its response passes a check. Both brokers then continue from the same state. */
export function poll<A extends Api>(
  name: string,
  api: A,
  version: number,
  request: RequestInput<A>,
  until: (response: ResponseOf<A>) => boolean,
): ComparisonCase {
  return { ...send(name, api, version, request), until: until as ComparisonCase['until'] & {} };
}
