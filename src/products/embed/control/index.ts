/** What `up --memory` needs at its start to offer the operations of a test cluster. It loads attach-cluster.ts when a test calls one. */
export type { BrokerHooks, BrokerState, ClusterBroker } from '../brokers/embedded-broker.ts';
export { PendingRequests } from '../brokers/pending-requests.ts';
export { observeBrokers } from '../operations/observe-brokers.ts';
export { type ControlPort, openControlPort } from './control-port.ts';
