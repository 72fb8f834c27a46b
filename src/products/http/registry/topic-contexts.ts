import { defaultContext, splitSubject } from '#schemas/model/subjects.ts';
import type { RouteContext } from '../route/context.ts';
import { audited } from './registry-route.ts';
import { resourceOfSubject, SubjectRights } from './subject-rights.ts';

/**
 * Stores the schema context of each topic that has no context yet. Skips topics with subjects in several contexts. Only admins (clients
 * that may change the cluster) can influence the context, because it decides how records are decoded. So the caller must be an admin, and
 * an admin must have registered one of the topic's subjects.
 * @param subject selects one topic. Default: all topics
 */
export async function storeTopicContexts(context: RouteContext, subject?: string): Promise<void> {
  const { broker, registries, clock } = context;
  if (broker?.schemaContexts === undefined || !(await new SubjectRights(context).may('register', undefined))) return;
  const only = subject && topicOf(subject);
  const contextsByTopic = new Map<string, Set<string>>();
  const registry = await registries.served();
  const trusted = new Set((await registry.listSubjects({ deleted: true, withoutOwner: true })).map(topicOf));
  await clock.scheduler.forEach(await registry.listSubjects({ deleted: true }), (each) => {
    const topic = topicOf(each);
    if (topic === undefined || !trusted.has(topic) || (subject !== undefined && topic !== only)) return;
    contextsByTopic.set(topic, (contextsByTopic.get(topic) ?? new Set<string>()).add(splitSubject(each).context));
  });
  for (const [topic, [name, other]] of contextsByTopic) {
    if (name === defaultContext || other !== undefined) continue;
    const describe = (isStored = true) => (isStored ? `set the schema context of topic ${topic} to ${name}` : undefined);
    await audited(context, 'AlterSchemaConfig', describe, () => broker.schemaContexts!.storeContext(topic, name!));
  }
}

function topicOf(subject: string): string | undefined {
  const resource = resourceOfSubject(subject);
  return resource === 'cluster' ? undefined : resource.topic;
}
