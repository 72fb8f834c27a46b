import { type Api, errorSentence, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import type { Cluster, SendOptions } from '../cluster.ts';
import type { ResponseError } from '../coordinator.ts';
import { withRetry } from '../retry.ts';
import { UnknownOutcomeError } from '../unknown-outcome.ts';

/** Response of the controller. */
export interface ControllerResponse<R> {
  readonly response: R;
  /**
   * True if an earlier attempt may have taken effect. In that case, the request may have changed something even if this response contains
   * an error.
   */
  readonly mayHaveTakenEffect: boolean;
}

/**
 * Sends an idempotent change to the controller, and retries while the controller is unavailable.
 * @param errorOf returns the error in a response. All errors that do not concern the controller are returned to the caller.
 * @throws UnknownOutcomeError, KafkaError, NetworkError as {@link withRetry} does
 */
export function sendToController<A extends Api>(
  cluster: Cluster,
  api: A,
  request: RequestInput<A>,
  errorOf: (response: ResponseOf<A>) => ResponseError | undefined,
  options?: SendOptions,
): Promise<ControllerResponse<ResponseOf<A>>> {
  return withRetry(cluster, 'write', async (mayHaveTakenEffect) => {
    const response = await cluster.send('controller', api, request, options);
    const { errorCode, errorMessage } = errorOf(response) ?? { errorCode: 'NONE' };
    const error = new KafkaError(errorCode, errorMessage || errorSentence(errorCode));
    // The outcome is unknown, because this error means that the controller lost leadership before all brokers knew of the change.
    if (errorCode === 'REQUEST_TIMED_OUT') throw new UnknownOutcomeError(error);
    if (errorCode === 'NOT_CONTROLLER') throw error;
    return { response, mayHaveTakenEffect };
  });
}
