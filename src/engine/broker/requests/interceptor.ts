import type { Api, KafkaError, RequestOf } from '#protocol';
import type { ClientConnection } from '#transport';
import type { HandlerResult } from './handler.ts';
import type { Outcome } from './request.ts';

/** A decoded client request whose handler has not been called yet. */
export interface InterceptedRequest<A extends Api = Api> {
  readonly api: A;
  readonly apiVersion: number;
  readonly clientId: string | null;
  readonly request: RequestOf<A>;
  readonly connection: ClientConnection;
  /** Handles the request, on this broker or on the controller. @param changed a modified request to handle instead of the original */
  serve(changed?: RequestOf<A>): Outcome;
  /** Creates the API's error response for a failed request. */
  failed(request: RequestOf<A>, error: KafkaError): HandlerResult<A>;
}

/**
 * Intercepts every client request before its handler is called, and returns the response. Embedded clusters use interceptors to inject
 * faults. The requests of a connection are intercepted in the order of arrival, even if earlier requests have no response yet.
 */
export type Interceptor = (arrived: InterceptedRequest) => Outcome;
