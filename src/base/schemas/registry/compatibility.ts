import type { Task } from '#util';
import { RegistryError } from '../model/errors.ts';
import type { Incompatibility, ParsedSchema } from '../model/format.ts';
import { schemaLimits } from '../model/limits.ts';
import type { RegistryConfig, SchemaContent } from '../model/registry.ts';
import type { Core } from './decision.ts';
import { parseContent } from './queries.ts';
import { effectiveConfig } from './settings.ts';
import type { StoredVersion } from './state.ts';

/** A new schema from a request, to be checked for compatibility. */
export interface Candidate {
  readonly content: SchemaContent;
  readonly parsed: ParsedSchema;
}

/**
 * Compares a new schema with earlier versions, according to the compatibility level of its subject.
 * @param only the version to compare with. By default, this is the latest version in the schema's compatibility group. For a transitive
 * level, the default is all versions in that group
 * @returns a message for each incompatibility. Only the newest incompatible version is reported
 */
export function* findIncompatibilities(core: Core, subject: string, candidate: Candidate, only?: StoredVersion): Task<string[]> {
  const versions = only === undefined ? core.state.versionsOf(subject) : [only];
  return yield* compareWithVersions(candidate, versions, effectiveConfig(core.state, subject), ({ version, schema }) =>
    parseEarlierVersion(core, subject, version, schema.content),
  );
}

export interface EarlierVersion {
  readonly version: number;
  readonly schema: { readonly content: SchemaContent };
}

/** Like {@link findIncompatibilities}, but needs no registry state. `schema check` uses it for schemas whose imports are not registered. */
export function* compareWithVersions(
  candidate: Candidate,
  versions: readonly EarlierVersion[],
  { compatibilityLevel: level = 'BACKWARD', compatibilityGroup: group, compatibilityPolicy }: RegistryConfig,
  parse: (version: EarlierVersion) => Task<ParsedSchema>,
): Task<string[]> {
  if (level === 'NONE') return [];
  const groupOf = ({ metadata }: SchemaContent) => (group === undefined ? undefined : metadata?.properties?.[group]);
  const inGroup = versions.filter(({ schema }) => groupOf(schema.content) === groupOf(candidate.content));
  const isLenient = compatibilityPolicy === 'LENIENT';
  for (const { version, schema } of inGroup.slice(level.endsWith('_TRANSITIVE') ? 0 : -1).reverse()) {
    const { parsed } = candidate;
    const found: Incompatibility[] = [];
    if (schema.content.schemaType !== parsed.type) found.push(typeChanged(schema.content, parsed));
    else {
      const old = yield* parse({ version, schema });
      if (!level.startsWith('FORWARD')) found.push(...(yield* parsed.findIncompatibilities(old, { readerIsNew: true, isLenient })));
      if (!level.startsWith('BACKWARD')) found.push(...(yield* old.findIncompatibilities(parsed, { readerIsNew: false, isLenient })));
    }
    const messages = new Set(found.map((each) => formatIncompatibility(each, version)));
    if (messages.size > 0) return [...messages].slice(0, schemaLimits.maxIncompatibilities);
  }
  return [];
}

/** Formats an incompatibility as a message. The console parses this message, and depends on its format. */
function formatIncompatibility({ field, problem, fix, rule }: Incompatibility, version: number): string {
  return `${field === '' ? '' : `Field ${field}: `}${problem} Fix: ${fix} (${rule}, compared with version ${version})`;
}

function typeChanged(old: SchemaContent, { type }: ParsedSchema): Incompatibility {
  return {
    rule: 'SCHEMA_TYPE_CHANGED',
    field: '',
    problem: `The new schema has the type ${type}, but the old schema has the type ${old.schemaType}.`,
    fix: `Set schemaType to ${old.schemaType}, or use a new subject.`,
  };
}

function* parseEarlierVersion(core: Core, subject: string, version: number, content: SchemaContent): Task<ParsedSchema> {
  try {
    return yield* parseContent(core, subject, content, { isRegistered: true });
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error;
    const fix = 'Delete that version, or set the compatibility level to NONE';
    throw new RegistryError('INVALID_SCHEMA', `Cannot compare with version ${version} of subject '${subject}'. ${fix}. ${error.message}`);
  }
}
