/** HTTP API on the broker's port. Routes translate JSON to Kafka requests and send them to the same handlers that serve Kafka clients. */

export type { BrokerFaults } from './cluster-controls.ts';
export { type HttpAccess, readHttpAccess } from './security/access.ts';
export type { ControlServerOptions } from './server/control-server.ts';
export { createHttpListener, type HttpListener } from './server/listener.ts';
