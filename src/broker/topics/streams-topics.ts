import type { TopicToCreate } from '#coordinators';
import { asKafkaError } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import type { Context } from '../requests/context.ts';
import { auditAutoCreation, mayCreateTopic } from './auto-create-topics.ts';
import { createTopicsOnce } from './pending-topic-creations.ts';

/**
 * Creates the repartition topics and changelog topics of a Kafka Streams application, if the caller may create topics.
 * @returns why some topics could not be created; undefined if all topics exist
 */
export async function createStreamsTopics(topics: readonly TopicToCreate[], context: Context): Promise<string | undefined> {
  const denied = topics.filter(({ name }) => !mayCreateTopic(name, context));
  if (denied.length > 0) return `the client needs CREATE on ${denied.length} topics, such as ${denied[0]!.name}`;
  // Check the client's quota here. The controller cannot, because this broker creates the topics, not the client.
  const quota = context.quotas.mutations(true, context.caller);
  const problems: string[] = [];
  const create = async (names: readonly string[]) => {
    const wanted = topics.filter(({ name }) => names.includes(name));
    try {
      quota?.charge(wanted.reduce((sum, { numPartitions }) => sum + numPartitions, 0));
      const response = await context.sendToController(createTopics, { topics: wanted, timeoutMs: 5000 });
      auditAutoCreation(response.topics, context);
      for (const { name, errorCode, errorMessage } of response.topics)
        if (errorCode !== 'NONE' && errorCode !== 'TOPIC_ALREADY_EXISTS') problems.push(`${name}: ${errorMessage ?? errorCode}`);
    } catch (error) {
      problems.push(asKafkaError(error).message);
    }
  };
  const names = topics.map(({ name }) => name);
  await createTopicsOnce(names, context.pendingTopicCreations, create);
  if (problems.length > 0) {
    context.log.warn(
      { topics: names, problems },
      'could not create the internal topics of a streams group; will retry on the next heartbeat',
    );
    return problems[0];
  }
  return names.every((name) => context.image.topics.byName(name) !== undefined) ? undefined : 'the topics are being created';
}
