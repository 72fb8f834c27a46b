import type { Task } from '#util';
import { RegistryError } from './errors.ts';
import type { SchemaText } from './format.ts';
import { schemaLimits } from './limits.ts';
import type { SchemaContent, SchemaReference } from './registry.ts';
import { qualifySubject, splitSubject } from './subjects.ts';

/** Finds a version, also if it is soft-deleted. @throws RegistryError if it does not exist */
export type FindVersion = (subject: string, version: number) => Task<SchemaContent>;

/**
 * Collects the schemas that a schema references, directly or indirectly. Each name is resolved only once, so a cycle of references causes
 * no endless loop.
 * @param subject a subject of the schema. A reference that names no context uses the context of this subject
 * @throws RegistryError INVALID_SCHEMA if there are too many references
 */
export function* resolveReferences(content: SchemaContent, subject: string, findVersion: FindVersion): Task<SchemaText> {
  const references: { name: string; schema: string }[] = [];
  const names = new Set<string>();
  let length = 0;
  function* add(direct: readonly SchemaReference[], referrer: string): Task<void> {
    for (const { name, subject, version } of direct) {
      if (names.has(name)) continue;
      names.add(name);
      if (names.size > schemaLimits.maxReferences) throw tooMany(`${schemaLimits.maxReferences} schemas`);
      const referenced = subjectOfReference(subject, referrer);
      const { schema, references: indirect = [] } = yield* findVersion(referenced, version);
      length += schema.length;
      if (length > schemaLimits.maxReferencedLength) throw tooMany(`${schemaLimits.maxReferencedLength} characters`);
      yield* add(indirect, referenced);
      references.push({ name, schema });
    }
  }
  yield* add(content.references ?? [], subject);
  return { type: content.schemaType, schema: content.schema, references };
}

/** Resolves the subject of a reference. A subject without a context is in the context of the referrer. */
export function subjectOfReference(subject: string, referrer: string): string {
  const { context, name } = splitSubject(subject);
  return qualifySubject(name === subject ? splitSubject(referrer).context : context, name);
}

function tooMany(limit: string): RegistryError {
  return new RegistryError('INVALID_SCHEMA', `The references of the schema have more than ${limit}, including indirect ones.`);
}
