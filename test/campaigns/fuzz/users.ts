import { encodeRequest } from '#protocol';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import type { User } from './request.ts';

/** The topics, groups and transactional ids that requests name. Some requests create them, others delete them. */
export const fuzzTopics = ['fuzz-1', 'fuzz-2', 'fuzz-3', 'fuzz-4'];
/** A topic with many partitions, which multiplies the work for each mention of its name. */
export const wideTopic = { name: 'fuzz-wide', partitions: 300, replicationFactor: 1 };
export const fuzzGroups = ['group-1', 'group-2', 'group-3'];
export const fuzzTransactionalIds = ['transaction-1', 'transaction-2'];

const password = 'secret';
/** The user of the well-behaved clients. It is a super user, because the fuzzer deletes ACLs. Limits of memory apply to it all the same. */
export const bystander = { username: 'bystander', password };

/** The only ACLs of the cluster. The user `limited` owns a few names and has no rights on the cluster. The user `nobody` has no rights. */
export const acls = [
  ['topic', 'fuzz-', 'all'],
  ['topic', 'missing-', 'describe'],
  ['group', 'group-', 'all'],
  ['transactionalId', 'transaction-', 'all'],
].map(([resourceType, resourceName, operation]) => ({
  principal: 'User:limited',
  resourceType,
  resourceName,
  patternType: 'prefixed',
  operation,
}));

/** Returns the environment of a broker with two listeners. `admin` and the brokers use the first one. All others must log in on the second, with TLS if it has a certificate. */
export function listenerEnvironment(adminPort: number, loginPort: number, tls?: { cert: string; key: string }): Record<string, string> {
  return {
    KAFKA_LISTENERS: `PLAINTEXT://localhost:${adminPort},USERS://localhost:${loginPort}`,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `PLAINTEXT:PLAINTEXT,USERS:${tls ? 'SASL_SSL' : 'SASL_PLAINTEXT'}`,
    ...(tls && {
      KAFKA_LISTENER_NAME_USERS_SSL_KEYSTORE_TYPE: 'PEM',
      KAFKA_LISTENER_NAME_USERS_SSL_KEYSTORE_CERTIFICATE_CHAIN: tls.cert,
      KAFKA_LISTENER_NAME_USERS_SSL_KEYSTORE_KEY: tls.key,
    }),
    KAFKA_LISTENER_NAME_USERS_PLAIN_SASL_JAAS_CONFIG: `org.apache.kafka.common.security.plain.PlainLoginModule required user_limited="${password}" user_nobody="${password}" user_${bystander.username}="${password}";`,
    KAFKA_AUTHORIZER_CLASS_NAME: 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    KAFKA_SUPER_USERS: `User:ANONYMOUS;User:${bystander.username}`,
  };
}

/** Returns the HTTP headers with which a user logs in. */
export function authorizationOf(user: User): { authorization?: string } {
  return logsIn(user) ? { authorization: `Basic ${btoa(`${user}:${password}`)}` } : {};
}

/** Returns the Kafka requests with which a user logs in. */
export function loginRequestsOf(user: User): Buffer[] {
  if (!logsIn(user)) return [];
  const header = { correlationId: 0, clientId: 'fuzz' };
  return [
    Buffer.concat(encodeRequest(saslHandshake, 1, header, { mechanism: 'PLAIN' })),
    Buffer.concat(encodeRequest(saslAuthenticate, 1, header, { authBytes: Buffer.from(`\0${user}\0${password}`) })),
  ];
}

function logsIn(user: User): boolean {
  return user === 'limited' || user === 'nobody';
}
