/**
 * Client of the HTTP API v1 for browsers, edge functions and servers. It needs only `fetch`, and no Node modules. Its methods and types are
 * generated from the route table. The client is experimental: see docs/compatibility.md.
 */
import type { Address } from './addresses.ts';
import { followRecords } from './follow-records.ts';
import { fromJson } from './from-json.ts';
import type { JobHandler } from './job.ts';
import { type ClientOptions, type Input, type RequestOptions, Requests, type RouteCall } from './requests.ts';
import type { RouteMethods } from './route-types.ts';
import { routes } from './routes.ts';
import { type QueueWorker, type WorkOptions, work } from './work.ts';

export { KafkaHttpError } from './error.ts';
export type { SearchProgress, StreamOptions } from './follow-records.ts';
export { type Job, JobGivenUpError, type JobHandler, RejectJobError, RetryJobError } from './job.ts';
export type { ClientOptions, RequestOptions } from './requests.ts';
export type * from './route-types.ts';
export type { QueueWorker, WorkOptions } from './work.ts';

/** The client: a method for each route, and a worker for queues. */
export interface KafkaHttp extends RouteMethods {
  /**
   * Starts a worker that processes the records of a topic as jobs of a queue. It renews their locks, and continues through failovers. A job
   * can be delivered more than once, so make the handler idempotent.
   *
   * A new group starts at the end of the topic, unless its setting `share.auto.offset.reset` is `earliest`.
   * @throws TypeError if an argument is invalid
   */
  work<Value = unknown>(topic: string, handler: JobHandler<Value>, options?: WorkOptions<Value>): QueueWorker;
}

/**
 * Creates a client.
 * @param addresses address of a broker, a gateway or a load balancer, such as `http://localhost:8080`. If there are several, the client
 * continues with the next one when a broker is down
 */
export function createClient(addresses: Address | readonly Address[], options: ClientOptions = {}): KafkaHttp {
  const requests = new Requests(addresses, options);
  const methods = Object.entries(routes).map(([name, call]) => [name, createMethod(requests, name, call)]);
  const api = Object.fromEntries(methods) as RouteMethods;
  return { ...api, work: (topic, handler, workOptions) => work(api, topic, handler as JobHandler, workOptions as WorkOptions) };
}

function createMethod(requests: Requests, name: string, call: RouteCall) {
  if (call.result === 'records')
    return (input: Input = {}, options?: RequestOptions) => followRecords(requests, call, checkInput(name, input), options);
  // Parse bigints only in responses that contain records. Other responses send large integers as strings, so a large number there is a
  // floating-point value, such as a quota.
  const hasRecords = /\/(records|claims)$/.test(call.path);
  return async (input: Input = {}, options?: RequestOptions): Promise<unknown> => {
    const response = await requests.send(call, checkInput(name, input), options);
    if (call.result === 'json') return hasRecords ? fromJson(await response.text()) : response.json();
    return call.result === 'response' ? response : undefined;
  };
}

/**
 * Checks that the input of a method is an object. The server validates the fields of the object. But it cannot give a useful error for
 * input of another type, such as a bare topic name.
 */
function checkInput(method: string, input: Input): Input {
  if (typeof input === 'object' && input !== null && !Array.isArray(input)) return input;
  throw new TypeError(`${method}(): "input" must be an object with named fields, such as { topic: 'orders' }`);
}
