import { hasHadUsers } from '#admin';
import { type Broker, rolesOf } from '#broker';
import { isRetriableFailure } from '#client';
import { applyDescription, type Description, explainUnusedAccess, InitError } from '#init';
import { hasAuthorizer } from '#metadata';
import { backoffMs, backoffs, type Platform, sleep } from '#platform';
import { printNotice } from '../print.ts';
import { toCliError } from './load-init.ts';
import type { BrokerSettings } from './options.ts';
import { hasSecureListener } from './security-choice.ts';

const authorizerSetting = 'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer';

export interface InitRun {
  readonly description: Description;
  readonly settings: BrokerSettings;
  /**
   * Resolves when this broker has created the admin user, or has found that this is unnecessary. Undefined if the cluster is not secure.
   */
  readonly securing: Promise<void> | undefined;
}

/**
 * Applies the init file, and only then lets the broker serve clients. Retries while the cluster is unavailable.
 * @returns false if the broker was stopped in the meantime
 * @throws CliError if the cluster rejects a part of the init file
 */
export async function applyInit(broker: Broker, { clock, random }: Platform, run: InitRun): Promise<boolean> {
  const { description, settings, securing } = run;
  const { cluster, status } = broker;
  const isStopping = () => status.state === 'stopping';
  const warn = (message: string) => {
    // With `up`, only broker 1 prints the warnings, because all brokers would print the same ones.
    if (!isStopping() && (!settings.isSupervised || settings.id === 1)) printNotice(`warning: ${message}`);
  };
  const checksAcls = hasAuthorizer(settings.properties);
  const checksPasswords = hasSecureListener(settings);
  // Only an open cluster may ignore ACLs. With logins, the operator would believe that the ACLs protect the data.
  if (checksPasswords && !checksAcls && description.acls.length > 0)
    throw toCliError(
      new InitError([`acls: without an authorizer, every user has full access. Set ${authorizerSetting}, or remove the ACLs.`]),
    );
  const unused = explainUnusedAccess(description, { checksPasswords, checksAcls }, 'Add --secure');
  for (const message of [...description.notes, ...unused]) warn(message);
  const image = () => cluster.metadata;
  const registry = () => broker.schemas.registryOfRecords();
  // Set no limit on a broker-only node, because it does not know how many other brokers will join.
  const maxBrokers = rolesOf(settings.properties).isController ? settings.peers.length + 1 : Number.POSITIVE_INFINITY;
  const findObstacle = (): string | undefined => {
    const { topics, brokers } = cluster.metadata;
    const waiting = description.topics.find(
      ({ name, replicationFactor: replicas = 0 }) =>
        topics.byName(name) === undefined && brokers.all().length < replicas && replicas <= maxBrokers,
    );
    if (waiting !== undefined) return `topic ${waiting.name} needs ${waiting.replicationFactor} brokers`;
    // In a new cluster, wait until the admin user exists. If another user were created first, the admin would never be created. Use the
    // metadata to tell whether the cluster is new, because this broker may have restarted.
    const isNew = topics.size === 0 && !hasHadUsers(image());
    return securing !== undefined && isNew && description.users.length > 0 ? 'the admin does not exist yet' : undefined;
  };
  await broker.whenRunning();
  await securing;
  for (; !isStopping(); await sleep(clock, backoffMs(backoffs.request))) {
    status.initObstacle = findObstacle();
    if (status.initObstacle !== undefined) continue;
    try {
      await applyDescription(cluster, checksAcls ? description : { ...description, acls: [] }, { random, image, registry, warn });
      if (isStopping()) break;
      broker.admitClients();
      return true;
    } catch (error) {
      if (isStopping()) break;
      if (error instanceof InitError) throw toCliError(error);
      if (!isRetriableFailure(error)) throw error;
      status.initObstacle = error.message;
    }
  }
  return false;
}
