import type { Access, Api, KafkaError, RequestOf, ResponseInput } from '#protocol';
import type { MaybeSteps } from '#util';
import type { ControllerState, Decision } from './state.ts';

/** The quota of a client for partitions that it creates or deletes (KIP-599). */
export interface PartitionQuota {
  /**
   * Resets the number of partitions that this request has charged to the quota. Called before each attempt, because the controller may
   * process the same request several times.
   */
  restart(): void;
  /** @throws KafkaError THROTTLING_QUOTA_EXCEEDED */
  charge(partitions: number): void;
}

export interface RequestDetails {
  readonly version: number;
  /** Monotonic time. */
  readonly now: number;
  /** Undefined if the client has no quota. */
  readonly partitionQuota?: PartitionQuota | undefined;
}

/** Defines how the controller serves one Kafka API. */
export interface ControllerApi<A extends Api = Api> {
  readonly api: A;
  /** Supported versions as a range, such as '2-7', or as a single version, such as '0'. */
  readonly versions: string;
  readonly access: Access;
  /**
   * Who may send the request. `client`: clients send it to any broker, which forwards it to the controller (KIP-590). A function: brokers
   * send the request directly. The function returns the id of the only broker that is allowed to send it.
   */
  readonly sender: 'client' | ((request: RequestOf<A>) => number);
  /**
   * Handles a request without changing the controller state. Returns the metadata records to append, and the response to send after they
   * are committed. If the request can change thousands of partitions, returns a generator (`Steps`), so that the work can be interrupted.
   */
  readonly decide: (state: ControllerState, request: RequestOf<A>, details: RequestDetails) => MaybeSteps<Decision<ResponseInput<A>>>;
  /** How long the client waits for the response, in milliseconds. Default: 30,000. */
  readonly timeoutMs?: (request: RequestOf<A>) => number;
  /**
   * Set for changes that clients expect to see on every broker. The response waits until all unfenced brokers have applied the change (M1).
   */
  readonly allBrokers?: {
    /**
     * Returns the names of the request's topics, or a name for other metadata, such as {@link changedAcls}. The names are needed if the
     * request changes nothing, as with a retry. Its response then waits until all brokers have applied the last change with one of these
     * names.
     */
    readonly names?: (request: RequestOf<A>) => readonly string[];
    /** Adds this error to every successful result in the response. Called if some brokers have not applied the change in time. */
    readonly withError: (response: ResponseInput<A>, error: KafkaError) => ResponseInput<A>;
  };
  /**
   * True if the request creates partitions. The request then waits for brokers that are still starting, so that the partitions are spread
   * over all brokers.
   */
  readonly awaitsBrokers?: (request: RequestOf<A>) => boolean;
  /** Creates the response if the whole request fails. Default: a response with a top-level error code. */
  readonly failed?: (request: RequestOf<A>, error: KafkaError, version: number) => ResponseInput<A> | 'close';
}

/** Names for changes to metadata other than topics. Each name contains a slash, so that it cannot collide with a topic name. */
export const changedAcls: readonly string[] = ['/acls'];
export const changedConfigs: readonly string[] = ['/configs'];
export const changedScramCredentials: readonly string[] = ['/scram-credentials'];
export const changedClientQuotas: readonly string[] = ['/client-quotas'];

/** Requires `sender` to be a function for the APIs that only brokers may use. */
type SenderRule<A extends Api> =
  | { readonly access: 'broker'; readonly sender: (request: RequestOf<A>) => number }
  | { readonly access: Exclude<Access, 'broker'>; readonly sender: 'client' };

/** Defines an API of the controller, with request and response types inferred from `api`. */
export function defineControllerApi<A extends Api>(definition: ControllerApi<A> & SenderRule<A>): ControllerApi<A> {
  return definition;
}

/** Sets the error of one result in a response, unless the result already has an error. */
export function withErrorIfSuccessful<Row extends { readonly errorCode?: unknown }>(row: Row, error: KafkaError): Row {
  return row.errorCode === undefined || row.errorCode === 'NONE'
    ? { ...row, errorCode: error.errorName, errorMessage: error.message }
    : row;
}

/** Creates the error fields for one result in a response. */
export function errorFields({ errorName, message }: KafkaError) {
  return { errorCode: errorName, errorMessage: message };
}
