import { type Cluster, readMetadata } from '#client';
import { configResourceCodes, hasAuthorizer, readConfig } from '#metadata';
import { KafkaError } from '#protocol';
import { describeConfigs } from '#protocol/apis/describe-configs.ts';
import { splitList } from '#text';

/** The settings of the cluster that determine access together with the ACLs. */
export interface AuthorizerSettings {
  readonly isEnabled: boolean;
  /** The users in `super.users`. Undefined if the cluster does not return this setting. */
  readonly superUsers: ReadonlySet<string> | undefined;
  readonly allowsWithoutAcls: boolean;
}

/** @throws KafkaError CLUSTER_AUTHORIZATION_FAILED */
export async function readAuthorizerSettings(cluster: Cluster): Promise<AuthorizerSettings> {
  const [broker] = (await readMetadata(cluster, [])).brokers.keys();
  const request = { resources: [{ resourceType: configResourceCodes.broker, resourceName: String(broker), configurationKeys: null }] };
  const { errorCode, errorMessage, configs } = (await cluster.send(broker!, describeConfigs, request)).results[0]!;
  if (errorCode !== 'NONE') throw new KafkaError(errorCode, errorMessage ?? 'cannot read the settings of the authorizer');
  const settings = new Map(configs.map(({ name, value }) => [name, value]));
  const superUsers = settings.get('super.users');
  return {
    isEnabled: hasAuthorizer(settings),
    // Apache Kafka returns null for `super.users`, because it does not know whether the setting is a secret.
    superUsers: superUsers === null ? undefined : new Set(splitList(superUsers, ';')),
    allowsWithoutAcls: readConfig('broker', settings, 'allow.everyone.if.no.acl.found'),
  };
}
