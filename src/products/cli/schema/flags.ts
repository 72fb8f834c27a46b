import { readTopicContext } from '#client';
import { qualifySubject, type Version } from '#schemas';
import { defaultContext } from '#schemas/model/subjects.ts';
import { findSimilarNames } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import { withCluster } from '../common/with-cluster.ts';
import { exitCodes } from '../exit-codes.ts';
import { parseIntegerFlag } from '../integer-flag.ts';
import type { RegistryFlags } from './with-registry.ts';

export interface SubjectFlags extends RegistryFlags {
  topic?: string;
  key?: boolean;
}

/**
 * Returns the subject that the argument or --topic names; undefined if neither is given. The subject of a topic includes the topic's schema
 * context. With --registry, the command does not connect to a cluster, so it cannot look up that context.
 * @param options.needsTopic true to fail if the topic's context is unknown; false to use the default context
 * @throws CliError
 */
export async function readOptionalSubject(
  argument: string | undefined,
  flags: SubjectFlags,
  { needsTopic = false } = {},
): Promise<string | undefined> {
  const { topic, key } = flags;
  // Reject an empty name. It may come from an unset shell variable, and must not select the whole registry.
  if (argument === '' || topic === '') throw new CliError('The subject or topic is empty.', exitCodes.usage);
  if (topic === undefined && key) throw new CliError('--key needs --topic.', exitCodes.usage);
  if (topic === undefined) return argument;
  if (argument !== undefined)
    throw new UsageError('--topic', topic, `cannot be combined with the subject "${argument}"`, 'Remove one of them');
  const name = `${topic}-${key ? 'key' : 'value'}`;
  if (flags.registry !== undefined) return name;
  const context = await withCluster(flags, (cluster) => readTopicContext(cluster, topic));
  if (context === undefined && needsTopic)
    throw new UsageError(
      '--topic',
      topic,
      'the topic does not exist, or you may not describe it, so its schema context is unknown',
      `Name the subject instead, such as ${name}`,
    );
  return qualifySubject(context ?? defaultContext, name);
}

/** Like {@link readOptionalSubject}, but fails if no subject is given. @throws CliError */
export async function readSubject(argument: string | undefined, flags: SubjectFlags, options?: { needsTopic: boolean }): Promise<string> {
  const subject = await readOptionalSubject(argument, flags, options);
  if (subject === undefined) throw new CliError('The subject is missing. Name one, such as orders-value, or use --topic.', exitCodes.usage);
  return subject;
}

/** @throws UsageError */
export function readVersion(text: string): Version {
  return text === 'latest' ? text : parseIntegerFlag('--schema-version', text, 1);
}

/** Parses a flag whose value is one of the registry's constants, in upper or lower case. @throws UsageError */
export function readChoice<Choice extends string>(flag: string, text: string, choices: readonly Choice[]): Choice {
  const name = text.toUpperCase().replaceAll('-', '_');
  const found = choices.find((choice) => choice === name);
  if (found !== undefined) return found;
  const [similar] = findSimilarNames(name, choices);
  throw new UsageError(flag, text, `must be one of ${choices.join(', ')}`, similar && `Did you mean ${similar}?`);
}
