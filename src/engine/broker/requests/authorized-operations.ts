import { type AclOperation, aclOperationCodes } from '#protocol';
import type { Caller } from './caller.ts';

/** The operations that each resource type supports. */
const topicOperations = ['read', 'write', 'create', 'describe', 'delete', 'alter', 'describe-configs', 'alter-configs'] as const;
const groupOperations = ['read', 'describe', 'delete', 'describe-configs', 'alter-configs'] as const;
const clusterOperations = [
  'create',
  'cluster-action',
  'describe-configs',
  'alter-configs',
  'idempotent-write',
  'alter',
  'describe',
] as const;

/** Value of the authorized operations fields if the client did not request them, or may not describe the resource. */
export const operationsNotRequested = -2147483648;

/** Value of `topicAuthorizedOperations`: what the caller may do with a topic (KIP-430). */
export function authorizedTopicOperations(topic: string, caller: Caller): number {
  return toBits(topicOperations, (operation) => caller.mayAsFilter(operation, { topic }));
}

/** Value of `authorizedOperations` for a group. */
export function authorizedGroupOperations(group: string, caller: Caller): number {
  return toBits(groupOperations, (operation) => caller.mayAsFilter(operation, { group }));
}

/** Value of `clusterAuthorizedOperations`. It is 0 for callers that may not describe the cluster. */
export function authorizedClusterOperations(caller: Caller): number {
  if (!caller.may('describe', 'cluster')) return 0;
  return toBits(clusterOperations, (operation) => caller.mayAsFilter(operation, 'cluster'));
}

/** Sets one bit for each allowed operation. Its position is the code of the operation in Kafka's AclOperation. */
function toBits(operations: readonly AclOperation[], isAllowed: (operation: AclOperation) => boolean): number {
  return operations.reduce((bits, operation) => (isAllowed(operation) ? bits | (1 << aclOperationCodes[operation]) : bits), 0);
}
