import { isSystemTopic } from '#admin';
import { type Cluster, type KnownTopic, readMetadata } from '#client';
import { CliError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';
import { topicNotFoundMessage } from './did-you-mean.ts';

/** Looks up a topic. @throws CliError with exit code 3 if the topic does not exist. The message suggests similar names */
export async function requireTopic(cluster: Cluster, name: string): Promise<KnownTopic> {
  const topic = (await readMetadata(cluster, [name])).topics.get(name);
  if (topic !== undefined) return topic;
  const { topics } = await readMetadata(cluster, null);
  throw new CliError(
    topicNotFoundMessage(
      name,
      [...topics.keys()].filter((each) => !isSystemTopic(each)),
    ),
    exitCodes.notFound,
  );
}
