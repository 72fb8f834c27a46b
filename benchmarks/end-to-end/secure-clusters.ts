import { pbkdf2Sync, randomBytes } from 'node:crypto';
import { credentialsIn } from '#certificates';
import { nodePlatform } from '#platform';
import { alterUserScramCredentials } from '#protocol/apis/alter-user-scram-credentials.ts';
import { createAcls } from '#protocol/apis/create-acls.ts';
import { readClientCredentials } from '#security';
import type { ClientSecurity } from '#transport';
import { createTlsSettings, KafkaProcesses } from '../../test/support/kafka-processes.ts';
import { freePorts } from '../../test/support/ports.ts';
import { brokerIds, SecureCluster, timeoutMs } from '../../test/support/secure-cluster.ts';
import { until } from '../../test/support/until.ts';
import { firstAddressOf, newClient } from '../benchmarked-clusters.ts';
import { freshBundle } from '../program.ts';

interface Login {
  readonly user: string;
  readonly password: string;
  readonly ca: string;
}

/** Three brokers with TLS, SCRAM and ACLs for clients, and with TLS between them. */
export interface SecureBrokers {
  readonly name: string;
  readonly bootstrap: string;
  readonly pids: readonly number[];
  /** Contains the data of all brokers. */
  readonly directory: string;
  /** The credentials of the admin. */
  readonly security: ClientSecurity;
  /** A user with ACLs, because a super user would bypass the authorizer. */
  readonly login: Login;
}

/** The ACLs cover the topics, groups and transactional ids with this prefix. */
export const allowedPrefix = 'orders';

const retentionCheckMs = 5000;
const loginModule = 'org.apache.kafka.common.security.scram.ScramLoginModule required';

/** @param cleanup stops the brokers and deletes their data */
export async function startSecureLiteCluster(cleanup: AsyncDisposableStack): Promise<SecureBrokers> {
  const args = [`--config=log.retention.check.interval.ms=${retentionCheckMs}`];
  const cluster = new SecureCluster(await freePorts(brokerIds.length), { program: freshBundle(), args });
  const { bootstrap, directory, brokers } = cluster;
  cleanup.use(cluster);
  await (await cluster.start(1)).untilError('the cluster is secure', timeoutMs);
  for (const id of brokerIds.slice(1)) await cluster.start(id, { joinToken: await cluster.command('join-token') });
  const hasJoined = async (id: number) => JSON.parse(await cluster.https(id, '/readyz').catch(() => '{}')).votes === true;
  for (const id of brokerIds) await until(() => hasJoined(id), { forMs: timeoutMs });
  const admin = { ...credentialsIn(cluster.clientSettings)!, ca: cluster.securityFile(1, 'ca.pem') };
  const pids = [...brokers.values()].map((broker) => broker.process.pid!);
  return { name: 'kafka-lite-cluster', bootstrap, pids, directory, ...(await addUser(bootstrap, admin)) };
}

/** @param cleanup stops the brokers and deletes their data */
export async function startSecureApacheKafka(cleanup: AsyncDisposableStack): Promise<SecureBrokers> {
  const { ca, properties } = await createTlsSettings();
  const admin = { user: 'admin', password: randomBytes(16).toString('hex'), ca };
  const kafka = await KafkaProcesses.start(brokerIds.length, {
    startMs: 300_000,
    formatArgs: ['--add-scram', `SCRAM-SHA-512=[name=${admin.user},password=${admin.password}]`],
    properties: {
      ...properties,
      // PLAINTEXT is only the name of the listener for clients.
      'listener.security.protocol.map': 'CONTROLLER:SSL,BROKERS:SSL,PLAINTEXT:SASL_SSL',
      'listener.name.plaintext.scram-sha-512.sasl.jaas.config': `${loginModule};`,
      'sasl.enabled.mechanisms': 'SCRAM-SHA-512',
      'ssl.client.auth': 'required',
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': `User:${admin.user};User:CN=broker`,
      'offsets.topic.replication.factor': brokerIds.length,
      'log.retention.check.interval.ms': retentionCheckMs,
    },
  });
  cleanup.defer(() => kafka.stop());
  const { bootstrap, pids, directory } = kafka;
  return { name: 'Apache Kafka', bootstrap, pids, directory, ...(await addUser(bootstrap, admin)) };
}

async function addUser(bootstrap: string, admin: Login): Promise<Pick<SecureBrokers, 'security' | 'login'>> {
  const settings = new Map([
    ['security.protocol', 'SASL_SSL'],
    ['sasl.mechanism', 'SCRAM-SHA-512'],
    ['sasl.jaas.config', `${loginModule} username="${admin.user}" password="${admin.password}";`],
    ['ssl.truststore.certificates', admin.ca],
  ]);
  const security = await readClientCredentials({ settings, ...nodePlatform() });
  const login = { user: 'app', password: randomBytes(16).toString('hex'), ca: admin.ca };
  const codes = { sha512: 2, topic: 2, group: 3, transactionalId: 5, prefixed: 4, all: 2, allow: 3 };
  const [salt, iterations] = [randomBytes(16), 4096];
  const saltedPassword = pbkdf2Sync(login.password, salt, iterations, 64, 'sha512');
  const upsertions = [{ name: login.user, mechanism: codes.sha512, iterations, salt, saltedPassword }];
  const creations = [codes.topic, codes.group, codes.transactionalId].map((resourceType) => ({
    resourceType,
    resourceName: allowedPrefix,
    resourcePatternType: codes.prefixed,
    principal: `User:${login.user}`,
    host: '*',
    operation: codes.all,
    permissionType: codes.allow,
  }));
  const [client, to] = [newClient(security), firstAddressOf(bootstrap)];
  try {
    const users = await client.send(to, alterUserScramCredentials, { deletions: [], upsertions });
    const acls = await client.send(to, createAcls, { creations });
    const failed = [...users.results, ...acls.results].find(({ errorCode }) => errorCode !== 'NONE');
    if (failed !== undefined) throw new Error(`${bootstrap} did not add the user ${login.user}: ${failed.errorCode}`);
    return { security, login };
  } finally {
    client.close();
  }
}
