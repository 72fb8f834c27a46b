import { asKafkaError, type Resource, type ResponseInput } from '#protocol';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import type { Context } from '../requests/context.ts';
import { handler } from '../requests/handler.ts';
import { waitForCoordinatorTopic } from '../topics/usable-topics.ts';

type CoordinatorsResponse = ResponseInput<typeof findCoordinator>;
type KeyResponse = NonNullable<CoordinatorsResponse['coordinators']>[number];

const transactionKeyType = 1;
const shareKeyType = 2;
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
  async (request, context): Promise<CoordinatorsResponse> => {
    const { keyType } = request;
    const keys = context.apiVersion >= 4 ? request.coordinatorKeys : [request.key];
    if (keys.some((key) => context.caller.mayAsFilter('describe', resourceOf(keyType, key))))
      await waitForCoordinatorTopic(keyType, context);
    if (context.apiVersion >= 4)
      return {
        throttleTimeMs: 0,
        coordinators: await context.clock.scheduler.map(request.coordinatorKeys, (key) => findCoordinatorOf(keyType, key, context)),
      };
    const { key: _key, ...found } = findCoordinatorOf(keyType, request.key, context);
    return { throttleTimeMs: 0, ...found, errorMessage: context.apiVersion > 0 ? found.errorMessage : null };
  },
);

/** The group or transactional id whose coordinator the client requests. */
function resourceOf(keyType: number, key: string): Resource {
  if (keyType === transactionKeyType) return { transactionalId: key };
  // The key of a share coordinator is group:topicId:partition.
  return { group: keyType === shareKeyType ? key.replace(/:[^:]*:[^:]*$/, '') : key };
}

function findCoordinatorOf(keyType: number, key: string, context: Context): KeyResponse {
  try {
    context.caller.authorize('describe', resourceOf(keyType, key));
    const { id } = context.coordinators.find(keyType, key, context);
    const { host, port } = context.addressOf(id, context.caller.local)!;
    return { key, nodeId: id, host, port, errorCode: 'NONE', errorMessage: null };
  } catch (thrown) {
    const error = asKafkaError(thrown);
    return { key, ...missingCoordinator, errorCode: error.errorName, errorMessage: error.message };
  }
}
