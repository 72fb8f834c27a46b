/**
 * Runtime of the group and transaction coordinators. Loads the state of the coordinators from the log, and appends their records. Also
 * selects the partition for a group id or transactional id.
 */
export type { CoordinatorCore, CoordinatorLog, EndTransactionMarker, RecordCodec, RecordPosition } from './core.ts';
export { Deadlines } from './deadlines.ts';
export type { CurrentTime, Decide, Decision, DecisionContext, DeferredResponse, RequestId, TransactionProducer } from './decision.ts';
export { partitionForKey } from './placement.ts';
export { CoordinatorRuntime } from './runtime.ts';
export { StateMemory } from './state-memory.ts';
export { StateSize } from './state-size.ts';
