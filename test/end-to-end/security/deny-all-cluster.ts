import { createTopics } from '#protocol/apis/create-topics.ts';
import { listGroups } from '#protocol/apis/list-groups.ts';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';

/** A cluster with an authorizer and without ACLs, so that clients have no access. It has a topic with the name `hidden`. */
export class DenyAllCluster {
  readonly brokers: BrokersInProcess;
  readonly topicId: string;

  private constructor(brokers: BrokersInProcess, topicId: string) {
    this.brokers = brokers;
    this.topicId = topicId;
  }

  static async start(count: number): Promise<DenyAllCluster> {
    const brokers = await BrokersInProcess.start(count, {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    });
    // This cluster has the principal of the broker, which has full access.
    const { topics } = await brokers.brokers[0]!.cluster.send('controller', createTopics, {
      topics: [{ name: 'hidden', numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] }],
      timeoutMs: 10_000,
    });
    if (topics[0]!.errorCode !== 'NONE') throw new Error(`could not create the topic: ${topics[0]!.errorCode}`);
    return new DenyAllCluster(brokers, topics[0]!.topicId);
  }

  /** The topics, configs, ACLs, users, quotas, brokers and groups of the cluster. */
  async describeState(): Promise<string> {
    const { brokers } = this.brokers;
    const { topics, configs, acls, brokers: registered, features, scramCredentials, clientQuotas } = brokers[0]!.cluster.metadata;
    const groups = await Promise.all(brokers.map(({ cluster: local }) => local.send('anyone', listGroups, {})));
    return JSON.stringify(
      [
        topics.all().map(({ name, id, partitions }) => [name, id, partitions.length]),
        (['topic', 'broker', 'group'] as const).map((type) => configs.names(type)),
        [acls.size, clientQuotas.all().length, scramCredentials.users()],
        registered.all().map(({ id, epoch }) => [id, epoch]),
        [...features],
        groups.map((response) => response.groups),
      ],
      jsonValue,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.brokers[Symbol.asyncDispose]();
  }
}

export function jsonValue(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value;
}
