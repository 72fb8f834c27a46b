import { type Api, type ErrorName, errorSentence, isRetriable, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import type { Cluster, SendOptions } from './cluster.ts';
import { withRetry } from './retry.ts';
import { UnknownOutcomeError } from './unknown-outcome.ts';

/** Values of the field `keyType` in FindCoordinator requests, by type of the key. */
const findCoordinatorKeyTypes = { group: 0, 'transactional id': 1 } as const;
/**
 * Errors that a coordinator may return although it has appended the change to its log. For example, it returns NOT_COORDINATOR if it loses
 * leadership before the change is committed.
 */
const errorsAfterPossibleAppend: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_COORDINATOR',
  'REQUEST_TIMED_OUT',
]);

/** Response of a coordinator, and the broker id of the coordinator. */
export interface CoordinatorResponse<R> {
  readonly response: R;
  readonly coordinator: number;
  /**
   * True if an earlier attempt may have taken effect. In that case, the request may have changed something even if this response contains
   * an error.
   */
  readonly mayHaveTakenEffect: boolean;
}

/** Error code and message that apply to a response as a whole, not only to one partition in it. */
export interface ResponseError {
  readonly errorCode: ErrorName;
  readonly errorMessage?: string | null;
}

/**
 * Sends an idempotent request to the coordinator of a group. If the coordinator is moving or loading, sends FindCoordinator again and
 * retries.
 * @param errorOf returns the error in a response. Retriable errors are retried, and all others are returned to the caller.
 * @param effect `write` if the caller must know whether a failed request may have taken effect
 * @throws UnknownOutcomeError, KafkaError, NetworkError as {@link withRetry} does
 */
export function sendToCoordinator<A extends Api>(
  cluster: Cluster,
  groupId: string,
  api: A,
  request: RequestInput<A>,
  errorOf: (response: ResponseOf<A>) => ResponseError,
  { effect = 'read', ...options }: SendOptions & { readonly effect?: 'read' | 'write' } = {},
): Promise<CoordinatorResponse<ResponseOf<A>>> {
  return withRetry(cluster, effect, async (mayHaveTakenEffect) => {
    const coordinator = await coordinatorOf(cluster, groupId);
    const response = await cluster.send(coordinator, api, request, options);
    const { errorCode, errorMessage } = errorOf(response);
    if (errorCode !== 'NONE' && isRetriable(errorCode)) {
      const reason = errorMessage || `coordinator of group ${groupId}: ${errorSentence(errorCode)}`;
      const error = new KafkaError(errorCode, reason);
      throw effect === 'write' && errorsAfterPossibleAppend.has(errorCode) ? new UnknownOutcomeError(error) : error;
    }
    return { response, coordinator, mayHaveTakenEffect };
  });
}

/**
 * Sends a request to the coordinator of a transactional id. Retries while the coordinator is moving, loading or busy with the id.
 * @throws KafkaError the error that `errorOf` finds in the last response; NetworkError
 */
export function sendToTransactionCoordinator<A extends Api>(
  cluster: Cluster,
  transactionalId: string,
  api: A,
  request: RequestInput<A>,
  errorOf: (response: ResponseOf<A>) => ErrorName,
  maxVersion?: number,
): Promise<ResponseOf<A>> {
  return withRetry(cluster, 'read', async () => {
    const coordinator = await coordinatorOf(cluster, transactionalId, 'transactional id');
    const response = await cluster.send(coordinator, api, request, maxVersion === undefined ? {} : { maxVersion });
    const name = errorOf(response);
    if (name !== 'NONE') throw new KafkaError(name, `${api.name} for transactional id ${transactionalId} failed: ${errorSentence(name)}`);
    return response;
  });
}

/**
 * Finds the broker id of the coordinator for a group or transactional id.
 * @throws KafkaError COORDINATOR_NOT_AVAILABLE if there is currently no coordinator
 */
export async function coordinatorOf(cluster: Cluster, key: string, type: keyof typeof findCoordinatorKeyTypes = 'group'): Promise<number> {
  const response = await cluster.send('anyone', findCoordinator, { keyType: findCoordinatorKeyTypes[type], coordinatorKeys: [key] });
  const found = response.coordinators[0];
  if (found === undefined) throw new KafkaError('COORDINATOR_NOT_AVAILABLE', `FindCoordinator returned no coordinator for ${type} ${key}`);
  if (found.errorCode !== 'NONE')
    throw new KafkaError(
      found.errorCode,
      found.errorMessage || `cannot find the coordinator of ${type} ${key}: ${errorSentence(found.errorCode)}`,
    );
  return found.nodeId;
}
