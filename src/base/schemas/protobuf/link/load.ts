import { finishSteps, type Steps } from '#util';
import { didYouMean, quote } from '../../json-text/index.ts';
import { invalidSchema, RegistryError } from '../../model/errors.ts';
import type { SchemaText } from '../../model/format.ts';
import { type Message, ProtoFile } from '../definitions.ts';
import { isDescriptor, readDescriptor } from '../descriptor/read.ts';
import { parseText } from '../text/parse.ts';
import { descriptorPath, findBuiltInFile, isBuiltInFile } from './built-in-files.ts';
import { link } from './link.ts';
import { Symbols } from './symbols.ts';

export interface LoadedFile {
  readonly file: ProtoFile;
  readonly symbols: Symbols;
}

/** Built-in files are linked once, and all schemas share them. */
const builtInFiles = new Map<string, ProtoFile>();

function builtInFile(path: string): ProtoFile | undefined {
  if (builtInFiles.has(path)) return builtInFiles.get(path);
  const source = findBuiltInFile(path);
  if (source === undefined) return undefined;
  const file = finishSteps(parse(source));
  // Cache the file before linking it, because descriptor.proto itself defines the options that it uses.
  builtInFiles.set(path, file);
  finishSteps(linkWithImports(file, new Map(), false));
  return file;
}

function optionsType(name: string): Message {
  return builtInFile(descriptorPath)!.messages.find((message) => message.name === name)!;
}

function* parse(source: string, earlierDefinitions = 0): Steps<ProtoFile> {
  const file = new ProtoFile(source, earlierDefinitions);
  yield* isDescriptor(source) ? readDescriptor(file) : parseText(file);
  return file;
}

/**
 * Parses and links a schema and its references. A reference replaces a built-in file with the same path.
 * @param isStrict applies only to the schema itself, because a registry has already accepted its references
 * @throws RegistryError
 */
export function* loadFile({ schema, references }: SchemaText, isStrict: boolean): Steps<LoadedFile> {
  const file = yield* parse(schema);
  const files = new Map<string, ProtoFile>();
  let last = file;
  for (const { name, schema } of references) {
    last = yield* inReference(name, parse(schema, last.definitionCount));
    files.set(name, last);
  }
  renameUnusedReferences(file, files);
  return { file, symbols: yield* linkWithImports(file, files, isStrict) };
}

/**
 * Assigns an unused reference to each import that has no reference of the same name. Confluent accepts references whose names differ from
 * the import path.
 */
function renameUnusedReferences(main: ProtoFile, references: Map<string, ProtoFile>): void {
  const paths = new Set([main, ...references.values()].flatMap(({ imports }) => imports.map(({ path }) => path)));
  const unused = [...references.keys()].filter((name) => !paths.has(name) && !isBuiltInFile(name));
  for (const path of paths) {
    if (unused.length === 0) return;
    if (references.has(path) || isBuiltInFile(path)) continue;
    const sameName = unused.findIndex((name) => name.split('/').at(-1) === path.split('/').at(-1));
    const [name] = unused.splice(Math.max(0, sameName), 1);
    references.set(path, references.get(name!)!);
    references.delete(name!);
  }
}

function* linkWithImports(main: ProtoFile, references: ReadonlyMap<string, ProtoFile>, isStrict: boolean): Steps<Symbols> {
  const findFile = (path: string) => references.get(path) ?? builtInFile(path);
  if (isStrict) checkImports(main, references);
  const paths = yield* sortImports(main, findFile);
  const symbols = new Symbols();
  const context = { symbols, optionsType, pathOf: (file: ProtoFile) => paths.get(file) };
  for (const [file, path] of paths) {
    if (!references.has(path)) symbols.addLinked(file);
    else yield* inReference(path, link(file, { ...context, isStrict: false, visibleFiles: new Set(paths.keys()) }));
  }
  const visibleFiles = new Set([main]);
  for (const file of visibleFiles) {
    for (const { path, modifier } of file.imports) {
      const imported = file === main || modifier === 'public' ? findFile(path) : undefined;
      yield imported && void visibleFiles.add(imported);
    }
  }
  yield* link(main, { ...context, isStrict, visibleFiles });
  return symbols;
}

/**
 * Returns the direct and indirect imports with their paths. Each file comes after the files that it imports. An import that would form a
 * cycle is not followed.
 */
function* sortImports(main: ProtoFile, findFile: (path: string) => ProtoFile | undefined): Steps<Map<ProtoFile, string>> {
  const sorted = new Map<ProtoFile, string>();
  const seen = new Set<ProtoFile | undefined>([undefined]);
  const stack = [{ file: main, path: '', imports: main.imports.values() }];
  while (stack.length > 0) {
    yield;
    const top = stack.at(-1)!;
    const path = top.imports.next().value?.path;
    const file = path === undefined ? undefined : findFile(path);
    if (path === undefined && stack.pop()!.file !== main) sorted.set(top.file, top.path);
    if (!seen.has(file)) stack.push({ file: file!, path: path!, imports: file!.imports.values() });
    seen.add(file);
  }
  return sorted;
}

function checkImports({ imports, source }: ProtoFile, references: ReadonlyMap<string, ProtoFile>): void {
  const paths = new Set<string>();
  for (const { path, at } of imports) {
    if (paths.has(path)) throw invalidSchema(`${quote(path)} is imported twice. Remove one import.`, source, at);
    paths.add(path);
    if (references.has(path) || isBuiltInFile(path)) continue;
    const problem = `the import ${quote(path)} has no reference${didYouMean(path, references.keys()) || '.'}`;
    throw invalidSchema(`${problem} Register the file, and add a reference whose name is this path.`, source, at);
  }
}

function* inReference<Result>(name: string, steps: Steps<Result>): Steps<Result> {
  try {
    return yield* steps;
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error;
    throw new RegistryError(error.errorCode, `In the reference ${quote(name)}: ${error.message}`);
  }
}
