/** HTTP API on the broker's port. Routes translate JSON to Kafka requests and send them to the same handlers that serve Kafka clients. */

export { type HttpAccess, readHttpAccess } from './access.ts';
export type { BrokerFaults } from './cluster-controls.ts';
export { createHttpListener, type HttpListener } from './listener.ts';
