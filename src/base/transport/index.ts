/**
 * Connections for Kafka requests. KafkaServer accepts client connections, and BrokerClient connects to brokers. This folder implements
 * framing, request order, limits and timeouts.
 */
export { BrokerClient, type PeerClient, type TlsChoices } from './broker-client.ts';
export type { CallerIdentity } from './caller-identity.ts';
export type { ClientConnection, HttpSocket, RawResponse, ResponseOrPromise } from './client-connection.ts';
export type { ClientSecurity } from './client-security.ts';
export { connectionOf, type HttpConnection } from './http-connection.ts';
export { type ConnectionDelay, KafkaServer, type KafkaServerOptions } from './kafka-server.ts';
export type { ConnectionLimits, ServerLimits } from './limits.ts';
export {
  type ListenerSecurity,
  plaintextListener,
  type SecurityProtocol,
  usesSasl,
  usesTls,
} from './listener-security.ts';
export type { ListenerTls } from './listener-tls.ts';
export { checkLogin, expiringLogin, type LiveLogin, permanentLogin } from './live-login.ts';
export { smallLoginFrameBytes } from './login-memory.ts';
export { MemoryAccount } from './memory-account.ts';
export { MemoryBudget, requestObjectBytes } from './memory-budget.ts';
export { type AddressError, addressErrorOf, type Peer, unknownHostAdvice } from './peer.ts';
export { anonymous, brokerIdOf, brokerPrincipal, isAnonymous, type Principal } from './principal.ts';
export { RequestCounts } from './request-counts.ts';
export type { RequestHold } from './request-hold.ts';
export type { SaslChannel, SaslClient, SaslExchange } from './sasl-login.ts';
