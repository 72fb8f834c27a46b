/** Schemas in files and options, before a registry has them. Init files and the `schema` commands share this code. */
import { dirname, extname, join, resolve } from 'node:path';
import { type Disk, DiskError } from '#platform';
import type { SchemaText, SchemaType } from '#schemas/model/format.ts';
import { resolveReferences, subjectOfReference } from '#schemas/model/references.ts';
import type { SchemaContent, SchemaRegistry, SchemaRequest, Version } from '#schemas/model/registry.ts';
import { decodeText } from '#text';
import type { Task } from '#util';

export interface LocalSchema {
  readonly subject: string;
  readonly schemaType: SchemaType;
  readonly schema: string;
  readonly references: readonly LocalReference[];
  /** Undefined if the text is not from a file. */
  readonly file: string | undefined;
}

export interface LocalReference {
  readonly name: string;
  readonly subject: string;
  /**
   * The version of the referenced schema. If `local` is set, the default is the version under which `local` is registered. Otherwise, the
   * default is the latest version of the subject.
   */
  readonly version?: number | undefined;
  /** The referenced schema, if it must be registered first. */
  readonly local?: LocalSchema | undefined;
}

/** An import of a .proto file cannot be resolved. */
export class ImportError extends Error {
  /** True if the imported file was not found. Another import directory or a schema reference would then solve the problem. */
  readonly isMissing: boolean;

  constructor(message: string, isMissing = false) {
    super(message);
    this.isMissing = isMissing;
  }
}

/**
 * Infers the schema type from the file extension, or else from the text. A text that is valid both as Avro and as JSON Schema counts as
 * Avro, except in a .json file.
 */
export function inferSchemaType(text: string, file = ''): SchemaType {
  const extension = extname(file).toLowerCase();
  if (extension === '.avsc') return 'AVRO';
  if (extension === '.proto') return 'PROTOBUF';
  const code = blankComments(text).trim();
  if (code === 'true' || code === 'false') return 'JSON';
  if (!code.startsWith('{')) return /^["[]/.test(code) ? 'AVRO' : 'PROTOBUF';
  // Detect the format by its first typical keyword, instead of parsing the text. The text may have syntax errors, and only the parser of
  // the right format should report them.
  const [, avro, json] = typicalKeyword.exec(code) ?? [];
  if (avro !== undefined) return 'AVRO';
  return json !== undefined || extension === '.json' || !code.includes('"type"') ? 'JSON' : 'AVRO';
}

const typicalKeyword =
  /("type"\s*:\s*"(?:record|error|enum|fixed|map|int|long|float|double|bytes)"|"(?:fields|symbols|namespace|logicalType)"\s*:)|("type"\s*:\s*"(?:object|integer|number)"|"(?:\$\w+|properties|definitions|enum|const|(?:one|any|all)Of|pattern|format|m(?:in|ax)(?:Length|Items))"\s*:)/;

/** Replaces comments with spaces, so that all positions stay the same. */
function blankComments(text: string): string {
  return text.replaceAll(/"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|\/\/[^\n]*|\/\*.*?(?:\*\/|$)/gs, (token) =>
    token.startsWith('/') ? token.replaceAll(/[^\n]/g, ' ') : token,
  );
}

/** Every registry has these files, so they need no reference. */
const builtInImport = /^(google\/(protobuf|type)\/|confluent\/(type\/|meta\.proto$))/;

interface ImportOptions {
  readonly disk: Disk;
  /**
   * Directories in which to search for imported files. If the list is empty, the directory of the schema and the directories above it are
   * searched.
   */
  readonly protoPath: readonly string[];
  /** The directory to use if the schema does not come from a file. */
  readonly directory: string;
  /** Looks up an import before it is searched on disk. If this returns a reference, the import uses the reference, and no file is read. */
  findReference?(name: string): LocalReference | undefined;
}

/**
 * Adds a reference for each import of a Protobuf schema. The subject of an imported file is its import path, as in Confluent's serializers.
 * If the schema already has a reference for a direct or indirect import, that reference is used instead of the file.
 * @throws ImportError
 */
export function resolveImports(root: LocalSchema, options: ImportOptions): LocalSchema {
  if (root.schemaType !== 'PROTOBUF') return root;
  const { disk, protoPath, findReference } = options;
  const directories = protoPath.length > 0 ? protoPath : withParents(root.file === undefined ? options.directory : dirname(root.file));
  const resolved = new Map(root.references.map((reference) => [reference.name, reference]));
  const used = new Set<string>();

  function addImports(schema: LocalSchema, chain: readonly string[]): LocalSchema {
    const references = findImports(schema.schema).flatMap(({ name, line, column }) => {
      const fail = (problem: string, isMissing?: boolean) => new ImportError(describeProblem(schema, problem, { line, column }), isMissing);
      used.add(name);
      const known = resolved.get(name) ?? findReference?.(name);
      if (known !== undefined) return known;
      if (builtInImport.test(name)) return [];
      if (chain.includes(name)) throw fail(`the imports form a cycle: ${[...chain.slice(chain.indexOf(name)), name].join(' -> ')}`);
      if (/^\/|\\|(^|\/)\.\.?\//.test(name)) throw fail(`the import "${name}" must be a relative path without "." and ".."`);
      const file = directories.map((directory) => join(directory, name)).find((path) => isFile(disk, path));
      if (file === undefined) {
        const searched = protoPath.length > 0 ? protoPath.join(', ') : `${directories[0]} or a directory above it`;
        throw fail(`cannot find the import "${name}" in ${searched}`, true);
      }
      const subject = subjectOfReference(name, root.subject);
      const imported: LocalSchema = {
        subject,
        schemaType: 'PROTOBUF',
        schema: decodeText(disk.readFile(file), file),
        references: [],
        file,
      };
      resolved.set(name, { name, subject: name, local: addImports(imported, [...chain, name]) });
      return resolved.get(name)!;
    });
    return { ...schema, references };
  }

  const { references } = addImports(root, []);
  return { ...root, references: [...references, ...root.references.filter(({ name }) => !used.has(name))] };
}

function findImports(text: string): { name: string; line: number; column: number }[] {
  const code = blankComments(text);
  // The pattern also matches string literals, so that the word `import` inside a string is skipped.
  const matches = code.matchAll(/\bimport\s*(?:(?:public|weak)\s*)?(["'])([^"'\n]*)\1|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'/g);
  return [...matches].flatMap(({ 2: name, index }) => {
    if (name === undefined) return [];
    const lines = code.slice(0, index).split('\n');
    return { name, line: lines.length, column: lines.at(-1)!.length + 1 };
  });
}

function withParents(directory: string): string[] {
  const parent = join(directory, '..');
  return resolve(parent) === resolve(directory) ? [directory] : [directory, ...withParents(parent)];
}

function isFile(disk: Disk, path: string): boolean {
  try {
    return disk.stat(path)?.kind === 'file';
  } catch (error) {
    // Treat an unreadable path as missing, because a directory above the schema may belong to another user.
    if (error instanceof DiskError) return false;
    throw error;
  }
}

/** Lists the given schemas, and the local schemas that they reference. Each schema comes after the schemas that it references. */
export function inDependencyOrder(schemas: readonly LocalSchema[]): LocalSchema[] {
  const ordered = new Set<LocalSchema>();
  const add = (schema: LocalSchema) => {
    if (ordered.has(schema)) return;
    for (const { local } of schema.references) if (local !== undefined) add(local);
    ordered.add(schema);
  };
  for (const schema of schemas) add(schema);
  return [...ordered];
}

/**
 * Converts a schema to a request, with a version number in each reference.
 * @param registered the versions of the local schemas that it references
 * @throws RegistryError if a referenced subject does not exist
 */
export async function toSchemaRequest(
  registry: SchemaRegistry,
  { subject: referrer, schemaType, schema, references }: LocalSchema,
  registered: ReadonlyMap<LocalSchema, { readonly version: number }>,
): Promise<SchemaRequest> {
  const numbered = references.map(async ({ name, subject, version, local }) => ({
    name,
    subject,
    version:
      version ?? ((local && registered.get(local)) ?? (await registry.getVersion(subjectOfReference(subject, referrer), 'latest'))).version,
  }));
  return { schemaType, schema, references: await Promise.all(numbered) };
}

/**
 * Collects the texts of a schema and its references, which the parser needs. `findVersion` is called to look up each reference that is not
 * local. @throws RegistryError
 */
export function resolveLocalSchema(
  root: LocalSchema,
  findVersion: (subject: string, version: Version) => Task<SchemaContent>,
): Task<SchemaText> {
  // A reference without a version gets a negative placeholder version. Version -n means that the referenced schema is element n - 1 of this
  // array.
  const targets: (LocalSchema | undefined)[] = [];
  const contentOf = ({ schemaType, schema, references }: LocalSchema): SchemaContent => ({
    schemaType,
    schema,
    references: references.map(({ name, subject, version, local }) => ({ name, subject, version: version ?? -targets.push(local) })),
  });
  return resolveReferences(contentOf(root), root.subject, function* (subject, version) {
    const local = targets[-version - 1];
    return local === undefined ? yield* findVersion(subject, version < 0 ? 'latest' : version) : contentOf(local);
  });
}

/**
 * Converts the message of registry error 42201 (invalid schema) to the format of compiler errors, such as `order.avsc:3:17: unknown type
 * "strng"`.
 */
export function describeInvalidSchema(schema: LocalSchema, message: string, hasPositions = true): string {
  const [, line, column, reason] = /^Invalid schema at line (\d+), column (\d+): (.*)$/s.exec(message) ?? [];
  const isKnown = reason !== undefined && (hasPositions || schema.file !== undefined);
  return describeProblem(schema, reason ?? message, !isKnown ? undefined : { line: Number(line), column: Number(column) });
}

function describeProblem({ file }: LocalSchema, problem: string, at: { line: number; column: number } | undefined): string {
  if (file !== undefined) return `${file}${at === undefined ? '' : `:${at.line}:${at.column}`}: ${problem}`;
  return at === undefined ? problem : `line ${at.line}, column ${at.column} of the schema: ${problem}`;
}
