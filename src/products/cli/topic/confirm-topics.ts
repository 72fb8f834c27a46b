import { findTopics, type ListedTopic } from '#admin';
import type { Cluster } from '#client';
import { CliError } from '../cli-error.ts';
import { type ConfirmFlags, confirmLoss } from '../confirm.ts';

/** Like {@link confirmLoss}, for topics. @throws CliError if a name belongs to another topic after the question than before it */
export async function confirmTopicLoss(
  cluster: Cluster,
  names: readonly string[],
  { question, ...flags }: ConfirmFlags & { question: string },
  listLosses: (topics: ListedTopic[]) => readonly string[] | Promise<readonly string[]>,
): Promise<void> {
  let shown: ListedTopic[] | undefined;
  await confirmLoss(flags, question, async () => listLosses((shown = await findTopics(cluster, names))));
  if (shown === undefined) return;
  const ids = new Set(shown.map(({ id }) => id));
  const created = (await findTopics(cluster, names)).find(({ id }) => !ids.has(id));
  if (created !== undefined) throw new CliError(`Topic ${created.name} was created while this command waited. Nothing changed.`);
}
