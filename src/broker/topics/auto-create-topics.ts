import type { ResponseOf } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { createInternalTopic } from '../coordination/internal-topics.ts';
import { auditedClient } from '../requests/audited-changes.ts';
import type { Context } from '../requests/context.ts';
import { createTopicsOnce } from './pending-topic-creations.ts';

/** Creates missing topics that a client has requested, if auto.create.topics.enable allows it. Logs failures instead of throwing. */
export async function autoCreateTopics(names: readonly string[], context: Context): Promise<void> {
  if (!isAutoCreationEnabled(context)) return;
  const allowed = names.filter((name) => mayCreateTopic(name, context));
  const internal = allowed.flatMap((name) => context.coordinators.internalTopic(name) ?? []);
  // The controller does not know the client, because this broker creates the topics. So the client's quota is checked here.
  const quota = context.quotas.mutations(true, context.caller);
  const partitions = context.configs.brokerNumber(context.image, 'num.partitions');
  const others = allowed.filter(
    (name) =>
      context.coordinators.internalTopic(name) === undefined &&
      (quota === undefined || context.pendingTopicCreations.has(name) || quota.tryCharge(partitions)),
  );
  await Promise.all([
    ...internal.map((topic) => createInternalTopic(topic, context)),
    createTopicsOnce(others, context.pendingTopicCreations, (wanted) => createTopicsWithDefaults(wanted, context)),
  ]);
}

export function isAutoCreationEnabled({ configs, image }: Context): boolean {
  return configs.broker(image, 'auto.create.topics.enable') === 'true';
}

/** Whether the caller may create a topic: it needs CREATE on the cluster or on the topic. */
export function mayCreateTopic(topic: string, { caller }: Context): boolean {
  return caller.mayAsFilter('create', 'cluster') || caller.may('create', { topic });
}

/** Logs the client for which this broker has created topics. The line of the controller names only this broker. */
export function auditAutoCreation(topics: ResponseOf<typeof createTopics>['topics'], { audit, caller }: Context): void {
  const created = topics.flatMap(({ name, errorCode }) => (errorCode === 'NONE' ? [`auto-create topic ${name}`] : []));
  audit.change(auditedClient(caller), createTopics.name, created);
}

async function createTopicsWithDefaults(names: readonly string[], context: Context): Promise<void> {
  const request = {
    topics: names.map((name) => ({ name, numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] })),
    timeoutMs: 5000,
  };
  try {
    const { topics } = await context.sendToController(createTopics, request);
    auditAutoCreation(topics, context);
    for (const { name: topic, errorCode: error, errorMessage: why } of topics) {
      if (error !== 'NONE' && error !== 'TOPIC_ALREADY_EXISTS') context.log.warn({ topic, error, why }, 'could not auto-create a topic');
    }
  } catch (error) {
    context.log.warn({ topics: names, error: String(error) }, 'could not auto-create topics');
  }
}
