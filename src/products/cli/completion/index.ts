import type { Command } from 'commander';
import { nodePlatform, resultWithin } from '#platform';
import { readClientSettings } from '../client-settings.ts';
import { type AdminFlags, hasBootstrapServers, usesLocalBroker } from '../common/admin-flags.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print } from '../print.ts';
import { completionScript } from './scripts.ts';
import { flagValue, type NameKind, suggestionsFor } from './suggestions.ts';

/** Timeout for requesting names from the cluster. It is short, because the user is waiting for the completion. */
const namesTimeoutMs = 700;

/** `completion SHELL`: prints the completion script of a shell. */
export function printCompletion(shell: string): ExitCode {
  print(completionScript(shell));
  return exitCodes.ok;
}

/** Called by the completion scripts: prints one suggestion per line, with an optional description after a tab. */
export async function printSuggestions(program: Command, typedWords: readonly string[]): Promise<ExitCode> {
  const { words, names, typed } = suggestionsFor(program, typedWords);
  const clusterNames = names === undefined ? [] : await fetchNames(names, typedWords);
  const lines = [
    ...words.map(({ word, description }) => `${word}\t${description}\n`),
    ...clusterNames.filter((name) => name.startsWith(typed) && isPlainWord(name)).map((name) => `${name}\n`),
  ];
  print(lines.join(''));
  return exitCodes.ok;
}

/**
 * Whether a name has no special meaning in any shell. Only such names are safe to suggest, because Bash inserts suggestions without quotes.
 * Any client could create a group named `$(command)`.
 */
function isPlainWord(name: string): boolean {
  return /^\w[\w.:@%+/-]*$/.test(name);
}

/**
 * Requests the names of topics, groups, users or subjects from a cluster. Connects with the flags of the command that is being completed.
 * Returns no names if the cluster does not respond in time.
 */
async function fetchNames(kind: NameKind, words: readonly string[]): Promise<string[]> {
  const bootstrapServer = flagValue(['--bootstrap-server', '-b'], words);
  const commandConfig = flagValue(['--command-config'], words);
  const flags = { ...(bootstrapServer !== undefined && { bootstrapServer }), ...(commandConfig !== undefined && { commandConfig }) };
  const registry = flagValue(['--registry'], words);
  if (registry === undefined && !canConnect(flags)) return [];
  if (kind === 'subjects') {
    const { withRegistry } = await import('../schema/with-registry.ts');
    const registryConfig = flagValue(['--registry-config'], words);
    const all = { ...flags, ...(registry !== undefined && { registry }), ...(registryConfig !== undefined && { registryConfig }) };
    const subjects = withRegistry(all, (registry) => registry.listSubjects()).catch(() => []);
    return (await resultWithin(nodePlatform().clock, namesTimeoutMs, subjects)) ?? [];
  }
  if (registry !== undefined) return [];
  const [{ findUsers, isSystemTopic }, { listAllGroups, readMetadata }, { withCluster }] = await Promise.all([
    import('#admin'),
    import('#client'),
    import('../common/with-cluster.ts'),
  ]);
  const clusterNames = withCluster(flags, async (cluster) => {
    if (kind === 'users') return (await findUsers(cluster, [])).map(({ name }) => name);
    if (kind === 'groups') return (await listAllGroups(cluster)).map(({ groupId }) => groupId);
    const { topics } = await readMetadata(cluster, null);
    return [...topics.keys()].filter((name) => !isSystemTopic(name));
  }).catch(() => []);
  return (await resultWithin(nodePlatform().clock, namesTimeoutMs, clusterNames)) ?? [];
}

/** Whether the flags and the environment contain everything that is needed to connect. Completion cannot prompt for a password. */
function canConnect(flags: AdminFlags): boolean {
  try {
    const { settings } = readClientSettings(flags);
    return (hasBootstrapServers(flags) || usesLocalBroker(flags)) && (!settings.has('sasl.username') || settings.has('sasl.password'));
  } catch {
    return false;
  }
}
