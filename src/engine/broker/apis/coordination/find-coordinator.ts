import type { Clock } from '#platform';
import { asKafkaError, type Resource, type ResponseInput } from '#protocol';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import type { Caller } from '../../requests/caller.ts';
import { type Context, handler } from '../../requests/handler.ts';
import type { AdvertisedBrokers } from '../../requests/leader-hints.ts';
import { type Coordinators, shareKeyType } from './coordinators.ts';

export interface CoordinationDependencies extends Pick<AdvertisedBrokers, 'addressOf'> {
  readonly clock: Clock;
  readonly coordinators: Coordinators;
  readonly topicCreator: { waitForCoordinatorTopic(keyType: number, caller: Caller): Promise<void> | undefined };
}

type CoordinatorsResponse = ResponseInput<typeof findCoordinator>;
type KeyResponse = NonNullable<CoordinatorsResponse['coordinators']>[number];

const transactionKeyType = 1;
const missingCoordinator = { nodeId: -1, host: '', port: -1 };

/** FindCoordinator: returns the coordinators of groups or transactional ids. */
export const handleFindCoordinator = handler(
  findCoordinator,
  {
    versions: '0-6',
    access: 'per resource',
    failed: (request, error, apiVersion) =>
      apiVersion < 4
        ? { errorCode: error.errorName, ...missingCoordinator }
        : {
            coordinators: request.coordinatorKeys.map((key) => ({
              key,
              ...missingCoordinator,
              errorCode: error.errorName,
              errorMessage: error.message,
            })),
          },
  },
  async (request, context, dependencies: CoordinationDependencies): Promise<CoordinatorsResponse> => {
    const { apiVersion, caller } = context;
    const { keyType } = request;
    const keys = apiVersion >= 4 ? request.coordinatorKeys : [request.key];
    if (keys.some((key) => caller.mayAsFilter('describe', resourceOf(keyType, key))))
      await dependencies.topicCreator.waitForCoordinatorTopic(keyType, caller);
    if (apiVersion >= 4)
      return {
        throttleTimeMs: 0,
        coordinators: await dependencies.clock.scheduler.map(request.coordinatorKeys, (key) =>
          findCoordinatorOf(keyType, key, context, dependencies),
        ),
      };
    const { key: _key, ...found } = findCoordinatorOf(keyType, request.key, context, dependencies);
    return { throttleTimeMs: 0, ...found, errorMessage: apiVersion > 0 ? found.errorMessage : null };
  },
);

/** The group or transactional id whose coordinator the client requests. */
function resourceOf(keyType: number, key: string): Resource {
  if (keyType === transactionKeyType) return { transactionalId: key };
  // The key of a share coordinator is group:topicId:partition.
  return { group: keyType === shareKeyType ? key.replace(/:[^:]*:[^:]*$/, '') : key };
}

function findCoordinatorOf(
  keyType: number,
  key: string,
  { caller }: Context,
  { addressOf, coordinators }: CoordinationDependencies,
): KeyResponse {
  try {
    caller.authorize('describe', resourceOf(keyType, key));
    const { id } = coordinators.find(keyType, key);
    const { host, port } = addressOf(id, caller.local)!;
    return { key, nodeId: id, host, port, errorCode: 'NONE', errorMessage: null };
  } catch (thrown) {
    const error = asKafkaError(thrown);
    return { key, ...missingCoordinator, errorCode: error.errorName, errorMessage: error.message };
  }
}
