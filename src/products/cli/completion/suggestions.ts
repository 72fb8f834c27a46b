import type { Command, Option } from 'commander';
import { allowedFirstArguments, allowedFlagValues } from './values.ts';

/** A suggestion for the word being typed, with a description. */
export interface Suggestion {
  readonly word: string;
  readonly description: string;
}

export type NameKind = 'topics' | 'groups' | 'users' | 'subjects';

/** The commands whose arguments are topic names or group names. */
const namesByCommand: Readonly<Record<string, NameKind>> = {
  'topic describe': 'topics',
  'topic alter': 'topics',
  'topic recover': 'topics',
  'topic delete': 'topics',
  'topic empty': 'topics',
  'topic copy': 'topics',
  'config describe topic': 'topics',
  'config set topic': 'topics',
  'config unset topic': 'topics',
  consume: 'topics',
  produce: 'topics',
  tail: 'topics',
  'group describe': 'groups',
  'group delete': 'groups',
  'group reset': 'groups',
  'group delete-offsets': 'groups',
  'user add': 'users',
  'user remove': 'users',
  'schema get': 'subjects',
  'schema delete': 'subjects',
  'schema config': 'subjects',
};

/**
 * The commands in which only the first argument is a name from the cluster. Their further arguments are files, which the shell completes.
 */
const namesOfFirstArgument: Readonly<Record<string, NameKind>> = { 'schema register': 'subjects', 'schema check': 'subjects' };

/** The flags whose values are names of topics, groups or users. */
const namesByFlag: Readonly<Record<string, NameKind>> = { '--topic': 'topics', '--group': 'groups', '--user': 'users' };

export interface Suggestions {
  readonly words: readonly Suggestion[];
  /** The kind of name that is expected at this position, such as topic names; undefined if no name is expected. */
  readonly names: NameKind | undefined;
  /** The part of the last word that is already typed. */
  readonly typed: string;
}

/** @param words the words after the program name; the last word is incomplete or empty */
export function suggestionsFor(program: Command, words: readonly string[]): Suggestions {
  const joinedWords = rejoinWords(words);
  const typed = joinedWords.at(-1) ?? '';
  let command = program;
  const path: string[] = [];
  let previous: string | undefined;
  for (const word of joinedWords.slice(0, -1)) {
    const isValue = previous !== undefined && findFlagWithValue(command, previous) !== undefined;
    const next = word.startsWith('-') || isValue ? undefined : command.commands.find((each) => each.name() === word);
    if (next !== undefined) command = next;
    if (!word.startsWith('-') && !isValue) path.push(word);
    previous = word;
  }
  const flag = previous === undefined ? undefined : findFlagWithValue(command, previous);
  if (flag !== undefined)
    return {
      words: suggestionsWithPrefix(allowedFlagValues[flag.long ?? previous!] ?? allowedFlagValues[previous!] ?? [], typed),
      names: namesByFlag[flag.long ?? ''],
      typed,
    };
  const help = command.createHelp();
  if (typed.startsWith('-')) {
    const flags = help.visibleOptions(command).flatMap(({ long, description }) => (long ? [{ word: long, description: description }] : []));
    return { words: flags.filter(({ word }) => word.startsWith(typed)), names: undefined, typed };
  }
  const commands = help.visibleCommands(command).map((each) => ({ word: each.name(), description: each.description() }));
  const key = Object.keys(namesByCommand).find((name) => `${path.join(' ')} `.startsWith(`${name} `));
  const firstNames = flagValue(['--topic'], words) === undefined ? namesOfFirstArgument[path.join(' ')] : undefined;
  const values = allowedFirstArguments[path.join(' ')] ?? [];
  return {
    words: [...commands.filter(({ word }) => word.startsWith(typed)), ...suggestionsWithPrefix(values, typed)],
    names: key === undefined ? firstNames : namesByCommand[key],
    typed,
  };
}

/**
 * Returns the typed value of a flag, from `--flag value` or `--flag=value`.
 * @param flags the names of the flag, such as -b and --bootstrap-server
 */
export function flagValue(flags: readonly string[], words: readonly string[]): string | undefined {
  const joinedWords = rejoinWords(words);
  for (const [index, word] of joinedWords.entries()) {
    const [flag, value] = word.split(/=(.*)/s);
    if (flags.includes(flag!)) return value || joinedWords[index + 1];
  }
  return undefined;
}

function suggestionsWithPrefix(values: readonly string[], typed: string): Suggestion[] {
  return values.filter((value) => value.startsWith(typed)).map((word) => ({ word, description: '' }));
}

/** Returns the option if `word` is a flag whose value is the next word, otherwise undefined. */
function findFlagWithValue(command: Command, word: string): Option | undefined {
  return command.options.find((option) => (option.short === word || option.long === word) && option.required);
}

/** Undoes word splitting: bash splits --topic=orders:0 into several words, and PowerShell passes an empty word as `""`. */
function rejoinWords(words: readonly string[]): string[] {
  const joinedWords: string[] = [];
  let isOpen = false;
  for (const word of words.map((each) => (each === '""' ? '' : each))) {
    const isBreak = word === '=' || word === ':';
    if ((isBreak || isOpen) && joinedWords.length > 0) joinedWords[joinedWords.length - 1] += word;
    else joinedWords.push(word);
    isOpen = isBreak;
  }
  return joinedWords;
}
