import { CliError } from '../cli-error.ts';
import { topicNotFoundMessage } from '../common/did-you-mean.ts';
import { exitCodes } from '../exit-codes.ts';
import { parseInteger } from '../integer-flag.ts';
import type { ClusterClient, PartitionLeader } from './cluster-client.ts';
import type { InteractiveSession } from './interactive-session.ts';

/** The partition that the user has selected. */
export interface ChosenPartition {
  topic: string;
  leader: PartitionLeader;
}

/**
 * Prompts for a topic, prints its partitions and prompts for a partition. On a terminal it prompts again after invalid input.
 * @returns undefined at the end of input
 * @throws CliError with exit code 3 for invalid input from a pipe
 */
export async function choosePartition(session: InteractiveSession, client: ClusterClient): Promise<ChosenPartition | undefined> {
  const chosenTopic = await promptUntilValid(session, 'Enter topic: ', async (line) => {
    const topic = line.trim();
    const topics = await client.topics();
    const leaders = topics.get(topic);
    return leaders === undefined ? invalidInput(topicNotFoundMessage(topic, [...topics.keys()])) : { topic, leaders };
  });
  if (chosenTopic === undefined) return undefined;
  const { topic, leaders } = chosenTopic;
  await session.printLine('Partitions:');
  for (const { partition, broker } of leaders) await session.printLine(`  ${partition} on ${broker}`);
  const leader = await promptUntilValid(session, 'Partition?> ', async (line) => {
    const number = parseInteger(line.trim());
    const chosen = leaders.find(({ partition }) => partition === number);
    return chosen ?? invalidInput(`Topic "${topic}" has no partition "${line.trim()}". Its partitions are 0 to ${leaders.length - 1}.`);
  });
  return leader === undefined ? undefined : { topic, leader };
}

interface InvalidInput {
  readonly invalid: string;
}

function invalidInput(sentence: string): InvalidInput {
  return { invalid: sentence };
}

async function promptUntilValid<T extends object>(
  session: InteractiveSession,
  prompt: string,
  validate: (line: string) => Promise<T | InvalidInput>,
): Promise<T | undefined> {
  for (;;) {
    const line = await session.prompt(prompt);
    if (line === undefined) return undefined;
    const result = await validate(line);
    if (!('invalid' in result)) return result;
    if (!session.isTerminal) throw new CliError(result.invalid, exitCodes.notFound);
    session.printNotice(result.invalid);
  }
}
