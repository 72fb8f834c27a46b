/** Runs the brokers of `up`: restarts them after crashes, limits their heap, and injects faults. */
export {
  type BrokerCommand,
  type BrokerProcess,
  connectToParent,
  type ProcessEvents,
  type StartProcess,
  type SupervisorChannel,
  startChildProcess,
} from './broker-process.ts';
export { containerMemoryNotes, containerMemoryPerBroker } from './container-memory.ts';
export { heapLimitEnvironment, restartWithHeapLimit } from './heap-limit.ts';
export type { MessageToBroker } from './messages.ts';
export { ownCommand } from './own-command.ts';
export { quietAuditOutput } from './quiet-audit.ts';
export { type PlannedBroker, SupervisedBroker, superviseBrokers } from './supervised-broker.ts';
export { SupervisorConnection } from './supervisor-connection.ts';
