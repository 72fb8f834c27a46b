import type { ErrorName, KafkaError } from '#protocol';

/**
 * Returns the error code for Heartbeat or SyncGroup. Clients do not expect COORDINATOR_LOAD_IN_PROGRESS there: it ends a consumer of
 * aiokafka. After COORDINATOR_NOT_AVAILABLE, they find the coordinator again and retry.
 *
 * While it loads, Kafka accepts every heartbeat. That would also confirm a member that has been removed or replaced (G6).
 */
export function memberErrorOf({ errorName }: KafkaError): ErrorName {
  return errorName === 'COORDINATOR_LOAD_IN_PROGRESS' ? 'COORDINATOR_NOT_AVAILABLE' : errorName;
}
