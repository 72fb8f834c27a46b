import type { AclImage, EffectiveConfigs, MetadataImage } from '#metadata';
import { type AclOperation, KafkaError, type Resource } from '#protocol';
import { configOperationCodes } from '#protocol/apis/incremental-alter-configs.ts';
import type { Authorizer } from '#security';
import type { Context } from '../../requests/handler.ts';
import { mayCreateTopic } from '../topics/topic-creator.ts';

const topicConfig = 'errors.deadletterqueue.topic.name';
const asFilter = { isFilter: true } as const;

/**
 * Checks that a client may choose the dead-letter topic of a group. The broker writes to this topic with its own rights, so the client needs
 * WRITE on it, and CREATE if the broker would create it. Apache Kafka checks only ALTER_CONFIGS on the group.
 * @throws KafkaError TOPIC_AUTHORIZATION_FAILED
 */
export function authorizeDeadLetterTopic(
  groupId: string,
  changes: readonly { readonly name: string; readonly value: string | null; readonly configOperation?: number }[],
  { caller }: Context,
  { configs, image }: { readonly configs: EffectiveConfigs; readonly image: () => MetadataImage },
): void {
  for (const { name, value, configOperation } of changes) {
    const topic = value?.trim();
    if (
      name !== topicConfig ||
      configOperation === configOperationCodes.delete ||
      !topic ||
      topic === configs.group(image(), groupId, name)
    )
      continue;
    const isCreated =
      image().topics.byName(topic) === undefined && configs.broker(image(), 'errors.deadletterqueue.auto.create.topics.enable');
    const missing = caller.may('write', { topic }) ? isCreated && !mayCreateTopic(topic, caller) && 'CREATE' : 'WRITE';
    if (missing) throw new KafkaError('TOPIC_AUTHORIZATION_FAILED', `to set ${topicConfig}, the client needs ${missing} on that topic`);
  }
}

/**
 * Finds a user who could read a forbidden topic through its dead letters. Such a user lacks read access to the source topic, but may
 * configure the group and read the dead-letter topic. The controller cannot check this when the group is configured, because the group's
 * topics are not known yet.
 * @returns the principal; undefined if there is none
 */
export function findIndirectReader(
  authorizer: Authorizer,
  acls: AclImage,
  { groupId, source, target }: { readonly groupId: string; readonly source: string; readonly target: string },
): string | undefined {
  const rules = [...acls.matching('group', groupId), ...acls.matching('topic', source), ...acls.matching('topic', target)];
  const byPrincipal = Map.groupBy(rules, ({ principal }) => principal);
  const ofEveryone = byPrincipal.get('User:*') ?? [];
  // Also check User:*, which represents all users without an ACL of their own. Likewise, the empty host represents all addresses without an
  // ACL of their own.
  return [...new Set([...byPrincipal.keys(), 'User:*'])].find((text) => {
    const principal = { type: text.slice(0, text.indexOf(':')), name: text.slice(text.indexOf(':') + 1) };
    const hosts = new Set([...ofEveryone, ...(byPrincipal.get(text) ?? [])].map(({ host }) => (host === '*' ? '' : host.split('/')[0]!)));
    const may = (operation: AclOperation, resource: Resource) =>
      ['', ...hosts].some((host) => authorizer.may(principal, host, operation, resource, asFilter));
    return may('alter-configs', { group: groupId }) && may('read', { topic: target }) && !may('read', { topic: source });
  });
}
