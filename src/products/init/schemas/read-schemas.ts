import { dirname } from 'node:path';
import { exactJson } from '#client';
import { type Disk, DiskError } from '#platform';
import { schemaTypes } from '#schemas/model/format.ts';
import { subjectOfReference } from '#schemas/model/references.ts';
import { compatibilityLevels } from '#schemas/model/registry.ts';
import { decodeText, findSimilarNames } from '#text';
import type { DescribedSchema, DescribedSubject, SchemaOptions, Schemas } from '../description.ts';
import type { Place } from '../source.ts';
import { ImportError, inferSchemaType, type LocalReference, resolveImports } from './local-schema.ts';

/**
 * Reads the `schemas` section of a description, and the schema files that it names. Does not parse the schemas, because that needs the code
 * of the schema registry.
 * @param schemas the section. A subject that has failed the shape check has the value undefined
 */
export function readSchemas(schemas: Partial<Schemas>, root: Place, disk: Disk): DescribedSubject[] {
  /** The subjects read so far. Each subject comes after the subjects that it references. */
  const subjects = new Map<string, DescribedSubject>();

  function readSubject(name: string, chain: readonly string[]): DescribedSubject {
    const known = subjects.get(name);
    if (known !== undefined) return known;
    const place = root.at(name);
    const given = schemas[name] ?? [];
    const findLocal = (subject: string, at: Place) => {
      const referenced = subjectOfReference(subject, name);
      if (!Object.hasOwn(schemas, referenced)) return undefined;
      const path = [...chain, name];
      if (!path.includes(referenced)) return readSubject(referenced, path).versions.at(-1);
      return at.report(undefined, `the references form a cycle: ${[...path.slice(path.indexOf(referenced)), referenced].join(' -> ')}`);
    };
    const versions = [given].flat().map((version, index) => ({
      options: typeof version !== 'string' ? version : /^\s*"|\{/.test(version) ? { schema: version } : { file: version },
      place: Array.isArray(given) ? place.at(index) : place,
    }));
    const levels = versions.map(({ options, place }) => readChoice(options.compatibility, compatibilityLevels, place.at('compatibility')));
    subjects.set(name, {
      name,
      compatibility: levels.findLast((level) => level !== undefined),
      versions: versions.flatMap(({ options, place }) => readVersion(name, options, place, { disk, findLocal }) ?? []),
      place,
    });
    return subjects.get(name)!;
  }

  for (const name of Object.keys(schemas)) {
    if (name === '') root.at(name).report(undefined, 'a subject must not be empty', undefined, 'key');
    else readSubject(name, []);
  }
  return [...subjects.values()];
}

interface VersionContext {
  readonly disk: Disk;
  /** Returns the last version of a subject, if the description has the subject. */
  findLocal(subject: string, place: Place): DescribedSchema | undefined;
}

function readVersion(subject: string, options: SchemaOptions, place: Place, context: VersionContext): DescribedSchema | undefined {
  const { disk, findLocal } = context;
  if ((options.schema === undefined) === (options.file === undefined))
    return place.report(undefined, 'needs either schema or file', 'Example: { file: order.avsc }');
  const file = options.file === undefined ? undefined : place.resolvePath(options.file);
  try {
    const inline = typeof options.schema === 'string' ? options.schema : options.schema === undefined ? '' : exactJson(options.schema);
    const schema = file === undefined ? inline : decodeText(disk.readFile(file), file);
    const schemaType = readChoice(options.schemaType, schemaTypes, place.at('schemaType')) ?? inferSchemaType(schema, file);
    const references = (options.references ?? []).flatMap(({ name, subject, version }, index): LocalReference | never[] => {
      const at = place.at('references', index);
      if (name === undefined || subject === undefined) return at.report(undefined, 'needs name and subject') ?? [];
      return { name, subject, version: version === undefined ? undefined : Number(version), local: findLocal(subject, at) };
    });
    const resolved = resolveImports(
      { subject, schemaType, schema, references, file },
      {
        disk,
        protoPath: [options.protoPath ?? []].flat().map((directory) => place.resolvePath(directory)),
        directory: dirname(place.source.file ?? '.'),
        findReference: (name) => {
          const local = findLocal(name, place);
          return local && { name, subject: name, local };
        },
      },
    );
    return { ...resolved, place, hasPositions: typeof options.schema !== 'object' };
  } catch (error) {
    if (error instanceof DiskError) return place.report(undefined, `cannot read ${error.path} (${error.code})`, 'Check the path');
    if (!(error instanceof ImportError)) throw error;
    return place.report(undefined, error.message, error.isMissing ? 'Add its directory to protoPath, or add a reference' : undefined);
  }
}

function readChoice<Choice extends string>(given: string | undefined, choices: readonly Choice[], place: Place): Choice | undefined {
  const found = choices.find((choice) => choice === given?.toUpperCase());
  if (given === undefined || found !== undefined) return found;
  const [similar] = findSimilarNames(given.toUpperCase(), choices);
  return place.report(given, `must be one of ${choices.join(', ')}`, similar && `Did you mean ${similar}?`);
}
