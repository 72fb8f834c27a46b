import type { EffectiveConfigs, MetadataImage } from '#metadata';
import type { Clock, Logger } from '#platform';
import type { Access, Api, KafkaError, RequestOf, ResponseInput } from '#protocol';
import type { RequestHold } from '#transport';
import type { Caller } from './caller.ts';

/** What nearly all handlers use. Each feature declares its further dependencies itself. */
export interface CommonDependencies {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  readonly image: () => MetadataImage;
}

/** Context of a request. Everything else that a handler uses is in the dependencies of its feature. */
export interface Context {
  readonly caller: Caller;
  readonly apiVersion: number;
  /** The memory of a request on a Kafka connection. */
  readonly hold?: RequestHold | undefined;
}

/** Where a request is handled: on the broker that received it, or on the active controller. */
export type HandlerLocation = 'here' | 'controller';

export interface HandlerOptions<A extends Api, Dependencies = void> {
  /** Supported API versions in Kafka's notation: '3-13', or '0' for one version. */
  readonly versions: string;
  /**
   * Access that the caller needs. With 'per resource', the handler itself authorizes the caller for each topic, group or transactional id.
   */
  readonly access: Access;
  /**
   * Returns the broker id that the request states as its sender. The request is rejected unless it really comes from that broker. Returns
   * undefined if clients may send the request. Required with access 'broker'.
   */
  readonly sender?: (request: RequestOf<A>, context: Context) => number | undefined;
  /** With 'controller', any broker forwards the request to the active controller (KIP-590). Default 'here'. */
  readonly location?: HandlerLocation;
  /** With location 'controller', returns whether this broker must handle the request itself. By default, it forwards all requests. */
  readonly isLocal?: (request: RequestOf<A>) => boolean;
  /**
   * Whether the handler processes a whole request without yielding, for example as one decision of a coordinator. Requests for such a
   * handler have a lower limit on list elements.
   */
  readonly cannotPause?: boolean;
  /**
   * Whether a response never has more list elements than its request. If so, the response to a small request is encoded at once, without
   * yielding.
   */
  readonly mirrorsRequest?: boolean;
  /** Whether the handler responds even before the cluster is formed. */
  readonly beforeFormed?: boolean;
  /**
   * Whether requests wait until this broker has caught up with the metadata log. Set this if stale metadata could cause a wrong response:
   * an existing topic reported as unknown, an enabled feature reported as disabled, or an incomplete list.
   */
  readonly afterCatchUp?: boolean;
  /**
   * Minimum version in ApiVersions responses, if it is lower than the supported minimum. Needed for Produce, because librdkafka assumes an
   * old broker if version 0 of Produce is missing.
   */
  readonly advertisedMin?: number;
  /** Whether ApiVersions responses contain the API at the moment. By default, they always do. */
  readonly isAdvertised?: (dependencies: Dependencies) => boolean;
  /** Creates the error response for a failed request. Needed only for APIs without a top-level error code. */
  readonly failed?: (request: RequestOf<A>, error: KafkaError, apiVersion: number) => ResponseInput<A> | 'close';
}

/** Makes `sender` required for the APIs that only brokers may use. */
type SenderRule<A extends Api> =
  { readonly access: 'broker'; readonly sender: NonNullable<HandlerOptions<A>['sender']> } | { readonly access: Exclude<Access, 'broker'> };

/**
 * Result of a handler: the response, null for no response, or 'close' to close the connection. Only Produce with acks=0 returns null or
 * 'close'.
 */
export type HandlerResult<A extends Api> = ResponseInput<A> | null | 'close';

/** Handler of one API, bound to its dependencies. */
export interface Handler<A extends Api = Api> extends Omit<HandlerOptions<A>, 'versions'> {
  readonly api: A;
  readonly versions: { readonly min: number; readonly max: number };
  handle(request: RequestOf<A>, context: Context): HandlerResult<A> | Promise<HandlerResult<A>>;
}

/** A handler before the broker has bound it to its dependencies. */
export interface UnboundHandler<Dependencies> extends Pick<Handler, 'api' | 'versions'> {
  readonly bind: (dependencies: Dependencies) => Handler;
}

/** Declares the request handler of an API. */
export function handler<A extends Api, Dependencies>(
  api: A,
  { versions: range, isAdvertised, ...options }: HandlerOptions<A, Dependencies> & SenderRule<A>,
  handle: (request: RequestOf<A>, context: Context, dependencies: Dependencies) => ReturnType<Handler<A>['handle']>,
): UnboundHandler<Dependencies> {
  const [min, max] = range.split('-').map(Number);
  const versions = { min: min!, max: max ?? min! };
  const bind = (dependencies: Dependencies): Handler<A> => ({
    api,
    versions,
    ...options,
    ...(isAdvertised && { isAdvertised: () => isAdvertised(dependencies) }),
    handle: (request, context) => handle(request, context, dependencies),
  });
  return { api, versions, bind: bind as unknown as UnboundHandler<Dependencies>['bind'] };
}
