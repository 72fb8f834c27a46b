/** A server of the HTTP API in front of any Kafka cluster. */

export { Gateway, type GatewayConnection } from './gateway.ts';
export { passwordMechanisms } from './user-logins.ts';
