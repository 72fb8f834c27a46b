import { execFileSync } from 'node:child_process';
import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { InvalidTextError, parseProperties } from '#text';
import { javaProgram, onlyInstalled } from './programs.ts';

const pieces = [
  'a',
  'b',
  'n',
  'u',
  'ü',
  '00e4',
  '\\u00e4',
  ' ',
  '\t',
  '\f',
  '=',
  ':',
  '#',
  '!',
  '\\',
  '\\',
  '\n',
  '\n',
  '\r\n',
  '\r',
  '\u00a0',
];
/** Java makes an empty name of a last line with only a backslash, and allows a line break inside an escape. We skip the first, and refuse the second. */
const knownDifferences = /(^|[\r\n])[ \t\f]*\\[\r\n]$|\\u[\da-f]{0,3}\\[\r\n]/;
const texts = fc.string({ unit: fc.constantFrom(...pieces), maxLength: 20, size: 'max' }).filter((text) => !knownDifferences.test(text));
const files = await fc.sample(texts, { seed: 1, numRuns: 20_000 });

function parseOurs(text: string) {
  try {
    return Object.fromEntries(parseProperties(text));
  } catch (error) {
    if (error instanceof InvalidTextError) return 'refused';
    throw error;
  }
}

function parseOutput(line: string) {
  const decode = (pair: string) => pair.split(':').map((part) => Buffer.from(part, 'base64').toString('utf16le'));
  return line === 'refused' ? line : Object.fromEntries(line.split(' ').filter(Boolean).map(decode));
}

test.each(onlyInstalled([javaProgram('Java', 'LoadProperties')]))('generated properties files mean what they mean to $client', (java) => {
  const input = files.map((text) => `${Buffer.from(text).toString('base64')}\n`).join('');

  const lines = execFileSync(java.command, java.before, { input, encoding: 'utf8' }).split('\n');

  const differing = files.filter((text, index) => !isDeepStrictEqual(parseOurs(text), parseOutput(lines[index]!)));
  expect(differing).toEqual([]);
});
