/** A server of the HTTP API in front of any Kafka cluster. */

export { Gateway, type GatewayCluster } from './gateway.ts';
export { passwordMechanisms } from './user-logins.ts';
