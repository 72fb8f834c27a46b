import type { Document, LineCounter, Scalar } from 'yaml';
import { DiskError } from '#platform';
import { decodeText, namesPipe } from '#text';
import type { Description } from './description.ts';
import { type ReadContext, readFrom } from './read-description.ts';
import { ExactNumber, InitError, type Path, Place } from './source.ts';

type Yaml = typeof import('yaml');

const jsonNumber = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/;

/** Reads and validates an init file. JSON needs no parser of its own, because it is valid YAML. @throws InitError with all mistakes */
export async function readInitFile(file: string, context: ReadContext): Promise<Description> {
  // Reject a pipe, because it can be read only once. The next process that reads it would get an empty description.
  if (namesPipe(file))
    throw new InitError([`${file}: the init file cannot be a pipe, because each start of a broker reads it again. Save it in a file.`]);
  let text: string;
  try {
    text = decodeText(context.disk.readFile(file), file);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    // Give a hint about Docker for EISDIR, because Docker creates a directory if the file to mount does not exist.
    const fix = error.code === 'EISDIR' ? 'It is a directory. In a container, check the source of the mount' : 'Check the path';
    throw new InitError([`${file}: cannot read the init file (${error.code}). ${fix}.`]);
  }
  const yaml = await import('yaml');
  const lines = new yaml.LineCounter();
  const document = yaml.parseDocument(text, { lineCounter: lines, prettyErrors: false, merge: true, stringKeys: true });
  const syntaxErrors = prepare(yaml, document).map(({ offset, problem }) => ({ ...lines.linePos(offset), problem }));
  if (syntaxErrors.length > 0) {
    // Report only the first syntax error of each line, because one typo often causes several errors.
    const firstOfLines = [...Map.groupBy(syntaxErrors, ({ line }) => line).values()].map(([first]) => first!);
    throw new InitError(firstOfLines.map(({ line, col, problem }) => `${file}:${line}:${col}: ${problem}.`));
  }
  const root = new Place({ file, mistakes: [], locate: (path, part) => locate(yaml, document, lines, path, part) });
  return readFrom(toValue(document, file), root, context);
}

/**
 * Returns the syntax errors of a YAML document. Also replaces numbers with ExactNumber where a JavaScript number would change their digits.
 */
function prepare({ visit, isPair, isScalar }: Yaml, document: Document): { offset: number; problem: string }[] {
  const errors = [...document.errors, ...document.warnings].map(({ code, pos, message }) => ({
    offset: pos[0],
    problem: `invalid YAML: ${explanations[code] ?? message}`,
  }));
  const isData = (path: readonly unknown[]) => {
    const keys = path.flatMap((step) => (isPair(step) && isScalar(step.key) ? step.key.value : []));
    return keys[0] === 'users' || keys[2] === 'records';
  };
  const usedAnchors = new Set<string>();
  visit(document, { Alias: (_, { source }) => void usedAnchors.add(source) });
  visit(document, {
    Scalar(_, node, path) {
      const { value, source = '' } = node;
      const problem = findChange(node, isData(path), usedAnchors);
      if (problem !== undefined) errors.push({ offset: node.range![0], problem });
      else if (typeof value === 'number' && String(value) !== source) node.value = new ExactNumber(source);
    },
    Pair(_, { key, value }, path) {
      if (value === null && isScalar(key) && isData(path))
        errors.push({
          offset: key.range![0],
          problem: 'this key has no value. If the comma before it belongs to a value, put that in quotes',
        });
    },
    Alias(_, node) {
      if (node.resolve(document) === undefined) errors.push({ offset: node.range![0], problem: `invalid YAML: ${explanations.BAD_ALIAS}` });
    },
  });
  return errors.sort((a, b) => a.offset - b.offset);
}

/** Says how YAML would change a value without quotes. @param isData whether the value is part of a record or a user */
function findChange(
  { type, value, source = '', comment, anchor }: Scalar,
  isData: boolean,
  usedAnchors: ReadonlySet<string>,
): string | undefined {
  // A zip code or phone number would lose its leading 0 or +, an address such as 0x7f... its digits, and .inf would become null.
  if (typeof value === 'number' && !jsonNumber.test(source))
    return 'YAML would change this number. Put it in quotes, or write it as in JSON';
  if (!isData || type !== 'PLAIN') return undefined;
  if (/^[^\s#]/.test(comment ?? '')) return 'YAML would drop the text from # on. Put the value in quotes, or start a comment with "# "';
  if (anchor !== undefined && !usedAnchors.has(anchor)) return 'YAML would drop the word that starts with &. Put the value in quotes';
  const isChanged = value === null ? /^N/.test(source) : typeof value === 'boolean' && source !== String(value);
  return isChanged ? `YAML would change this word to ${value}. Put it in quotes, or write ${value}` : undefined;
}

/** Replacements for those messages of the YAML library that suggest no fix. */
const explanations: Partial<Record<Document['errors'][number]['code'], string>> = {
  BAD_ALIAS: 'a value cannot start with * or &. Put it in quotes',
  DUPLICATE_KEY: 'this key occurs twice. Remove one of them',
  MULTIPLE_DOCS: 'the file has several documents. Remove the line with ---',
  TAB_AS_INDENT: 'the line is indented with a tab. Use spaces',
  TAG_RESOLVE_FAILED: 'a value cannot start with !. Put it in quotes',
};

function toValue(document: Document, file: string): unknown {
  try {
    return document.toJS({ maxAliasCount: 10_000 });
  } catch (error) {
    throw new InitError([`${file}: invalid YAML: ${(error as Error).message}.`]);
  }
}

/**
 * Finds the position in the file of the value at a key path. If the file lacks that value, uses the longest prefix of the path that exists.
 */
function locate(
  { isAlias, isMap, isNode, isScalar, isSeq }: Yaml,
  document: Document,
  lines: LineCounter,
  path: Path,
  part: 'key' | 'value',
) {
  const startOf = (node: unknown) => (isNode(node) ? node.range?.[0] : undefined);
  let node: unknown = document.contents;
  let offset = startOf(node) ?? 0;
  for (const step of path) {
    const parent = isAlias(node) ? node.resolve(document) : node;
    const pair = isMap(parent) ? parent.items.find(({ key }) => isScalar(key) && key.value === step) : undefined;
    node = isSeq(parent) ? parent.items[Number(step)] : pair?.value;
    // For a list or map, point to its key, because the value itself starts on a later line.
    const isAtKey = pair !== undefined && (part === 'key' || !isScalar(node));
    offset = startOf(isAtKey ? pair.key : node) ?? offset;
  }
  return lines.linePos(offset);
}
