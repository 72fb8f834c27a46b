import { type Cluster, readMetadata } from '#client';
import { configResourceCodes, hasAuthorizer, readConfig } from '#metadata';
import { KafkaError } from '#protocol';
import { describeConfigs } from '#protocol/apis/describe-configs.ts';
import { type Acl, StandardAuthorizer } from '#security';
import { splitList } from '#text';

/** The settings of the cluster that determine access together with the ACLs. */
export interface AuthorizerSettings {
  readonly isEnabled: boolean;
  /** The users in `super.users`. Undefined if the cluster does not return this setting. */
  readonly superUsers: ReadonlySet<string> | undefined;
  readonly allowsWithoutAcls: boolean;
  /** All settings of one broker. Secrets are null. */
  readonly all: ReadonlyMap<string, string | null>;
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
    all: settings,
  };
}

/** Like {@link readAuthorizerSettings}, but undefined if the caller may not read settings. Such a caller may still change users and ACLs. */
export async function findAuthorizerSettings(cluster: Cluster): Promise<AuthorizerSettings | undefined> {
  try {
    return await readAuthorizerSettings(cluster);
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'CLUSTER_AUTHORIZATION_FAILED') return undefined;
    throw error;
  }
}

/** Creates an authorizer that decides as the cluster does. @param acls the ACLs that apply to the resource in question */
export function authorizerOf(
  acls: readonly Acl[],
  settings: Pick<AuthorizerSettings, 'superUsers' | 'allowsWithoutAcls'>,
): StandardAuthorizer {
  const { superUsers = new Set<string>(), allowsWithoutAcls } = settings;
  const entries = acls.map((acl, index) => ({ ...acl, id: String(index) }));
  const image = { matching: () => entries, ofType: () => entries };
  return new StandardAuthorizer({ acls: () => image, superUsers: () => superUsers, allowsWithoutAcls });
}
