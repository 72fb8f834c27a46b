import { Command } from 'commander';
import { expect, test } from 'vitest';
import { flagValue, suggestionsFor } from './suggestions.ts';

const program = new Command('k');
program
  .command('consume [topic]')
  .option('-b, --bootstrap-server <host:port>', 'brokers')
  .option('-e, --exit', 'end')
  .option('-z, --compression <codec>', 'codec');
program.command('completion <shell>');
program.command('config').command('set <kind> <name>');
const topic = program.command('topic');
topic.command('copy <topic>');

const suggest = (...words: string[]) => {
  const { words: suggestions, names } = suggestionsFor(program, words);
  return { words: suggestions.map(({ word }) => word), names };
};

test('completion suggests topic names for topic arguments', () => {
  expect(suggest('consume', '')).toEqual({ words: [], names: 'topics' });
  expect(suggest('topic', 'copy', 'o')).toEqual({ words: [], names: 'topics' });
  expect(suggest('consume', '-e', '')).toEqual({ words: [], names: 'topics' });
});

test('completion suggests nothing for a flag that accepts any value', () => {
  expect(suggest('consume', '-b', '')).toEqual({ words: [], names: undefined });
  expect(suggest('consume', '-b', 'topic', '--e')).toEqual({ words: ['--exit'], names: undefined });
});

test('completion suggests the allowed values of arguments and flags', () => {
  expect(suggest('completion', 'z').words).toEqual(['zsh']);
  expect(suggest('config', 'set', '').words).toEqual(['topic', 'broker', 'group']);
  expect(suggest('config', 'set', 'topic', '')).toEqual({ words: [], names: 'topics' });
  expect(suggest('consume', '-z', '').words).toEqual(['none', 'gzip', 'snappy', 'lz4', 'zstd']);
  expect(suggest('consume', 'orders', '--compression', 'z').words).toEqual(['zstd']);
});

test('flagValue finds the value of a flag even if the shell has split the word at = and :', () => {
  expect(flagValue(['--bootstrap-server'], ['x', '--bootstrap-server', '=', 'h', ':', '1'])).toBe('h:1');
  expect(flagValue(['--bootstrap-server', '-b'], ['-b', 'h:1', ''])).toBe('h:1');
  expect(flagValue(['--bootstrap-server'], ['consume'])).toBeUndefined();
});
