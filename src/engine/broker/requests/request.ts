import type { Api, InputMeter, KafkaError, RequestOf, ResponseInput } from '#protocol';
import type { Context, Handler, HandlerResult } from './handler.ts';

/** A request on its way through the stages of the dispatcher. */
export interface Request {
  /**
   * Where the request came from: a client's Kafka connection, an Envelope from another broker (KIP-590), or this process, such as its HTTP
   * API.
   */
  readonly origin: 'connection' | 'envelope' | 'local';
  readonly handler: Handler;
  readonly body: RequestOf<Api>;
  readonly context: Context;
  /** The request as it arrived, without its length prefix. Set only if the request may be forwarded and `body` has not been changed. */
  readonly frame: Buffer | undefined;
  /** Size of the encoded body, for quotas. */
  readonly bodyBytes: number;
  /** Size of the decoded body. Undefined for local requests, which are not encoded. */
  readonly meter: InputMeter | undefined;
}

/** The result of a request. It is a promise only if a stage or the handler had to wait. */
export type Outcome = HandlerResult<Api> | Promise<HandlerResult<Api>>;

export type Serve = (request: Request) => Outcome;

/**
 * Builds the response of an API for a request that failed as a whole. `refusalReason` is not encoded. It keeps the reason for the list of
 * client problems, because many responses have no field for a message.
 */
export function errorResponseTo({ handler, body, context }: Request, error: KafkaError): ResponseInput<Api> | 'close' {
  if (handler.failed === undefined) return { errorCode: error.errorName, errorMessage: error.message };
  const response = handler.failed(body, error, context.apiVersion);
  return response === 'close' ? response : { ...(response as object), refusalReason: error.message };
}
