import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseVersions, type VersionRange } from '#protocol';
import { type FieldShape, formatRange, intersection, isEmpty, type MessageShape, versionsOf } from './shape.ts';

/** A message definition in Kafka's JSON format. */
export interface Definition {
  readonly name: string;
  readonly type: string;
  readonly apiKey?: number;
  readonly validVersions: string;
  readonly flexibleVersions?: string;
  readonly latestVersionUnstable?: boolean;
  readonly listeners?: readonly string[];
  readonly fields?: readonly FieldDefinition[];
  readonly commonStructs?: readonly { readonly name: string; readonly versions: string; readonly fields: readonly FieldDefinition[] }[];
}

export interface FieldDefinition {
  readonly name: string;
  readonly type: string;
  readonly versions?: string;
  readonly nullableVersions?: string;
  readonly taggedVersions?: string;
  readonly flexibleVersions?: string;
  readonly tag?: number;
  readonly default?: string | number | boolean | null;
  readonly ignorable?: boolean;
  readonly fields?: readonly FieldDefinition[];
}

/** Reads all message definitions in a directory and its subdirectories. */
export function readDefinitions(directory: string): Definition[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.json'))
    .sort()
    .map((name) => parseDefinition(readFileSync(join(directory, name), 'utf8')));
}

/** The jars that define requests, responses and stored records. */
const jarsWithDefinitions = /^kafka-(?:clients|metadata|raft|(?:group|transaction|share)-coordinator)-[\d.]+\.jar$/;

/** Reads the message definitions in a directory with Apache Kafka's jars. Needs `unzip`. */
export function readDefinitionsInJars(directory: string): Definition[] {
  const extracted = mkdtempSync(join(tmpdir(), 'kafka-definitions-'));
  try {
    for (const jar of readdirSync(directory).filter((name) => jarsWithDefinitions.test(name)))
      execFileSync('unzip', ['-qj', join(directory, jar), 'common/*.json', '-d', join(extracted, jar)]);
    return readDefinitions(extracted);
  } finally {
    rmSync(extracted, { recursive: true });
  }
}

/** Parses a message definition: JSON with line comments. */
export function parseDefinition(text: string): Definition {
  // Remove comments. The pattern also matches strings, which are kept, because `//` in a string does not start a comment.
  return JSON.parse(text.replace(/"(?:[^"\\]|\\.)*"|\/\/.*$/gm, (match) => (match.startsWith('"') ? match : '')));
}

export function shapeOfDefinition(definition: Definition): MessageShape {
  const valid = parseVersions(definition.validVersions);
  const isRequest = definition.type === 'request';
  const isApi = isRequest || definition.type === 'response';
  return {
    name: definition.name,
    properties: {
      kind: isApi ? definition.type : 'stored',
      'api key': `${definition.apiKey ?? 'none'}`,
      'valid versions': formatRange(valid),
      'flexible versions': formatRange(intersection(versionsOf(definition.flexibleVersions, 'none'), valid)),
      ...(isRequest && {
        'latest version unstable': `${definition.latestVersionUnstable ?? false}`,
        listeners: [...(definition.listeners ?? [])].sort().join(', '),
      }),
    },
    fields: (definition.fields ?? []).flatMap((field) => shapesOfField(field, valid, '', definition)),
  };
}

function shapesOfField(field: FieldDefinition, outer: VersionRange, prefix: string, definition: Definition): FieldShape[] {
  const versions = intersection(versionsOf(field.versions ?? field.taggedVersions, '0+'), outer);
  if (isEmpty(versions)) return [];
  const path = `${prefix}${field.name.charAt(0).toLowerCase()}${field.name.slice(1)}`;
  const element = field.type.replace('[]', '');
  const isStruct = /^[A-Z]/.test(element);
  const shape: FieldShape = {
    path,
    properties: {
      type: isStruct ? field.type.replace(element, 'struct') : field.type,
      versions: formatRange(versions),
      nullable: formatRange(intersection(versionsOf(field.nullableVersions, 'none'), versions)),
      tag:
        field.tag === undefined
          ? 'none'
          : `${field.tag} in ${formatRange(intersection(versionsOf(field.taggedVersions, 'none'), versions))}`,
      default: defaultText(field, versions),
      ignorable: `${field.ignorable ?? false}`,
      flexible: field.flexibleVersions === 'none' ? 'never' : 'like the message',
    },
  };
  if (!isStruct) return [shape];
  const named = definition.commonStructs?.find((struct) => struct.name === element);
  const fields = field.fields ?? named?.fields;
  if (fields === undefined) throw new Error(`the message definition ${definition.name} uses the struct ${element}, which is not defined`);
  return [shape, ...fields.flatMap((inner) => shapesOfField(inner, versions, `${path}.`, definition))];
}

function defaultText(field: FieldDefinition, versions: VersionRange): string {
  const { type } = field;
  // A default of null is written as the text "null". Kafka's generator treats a JSON null as a missing default.
  if (field.default === 'null') return 'null';
  if (type.startsWith('[]')) return 'empty';
  if (type === 'records') return isEmpty(intersection(versionsOf(field.nullableVersions, 'none'), versions)) ? 'empty' : 'null';
  if (/^[A-Z]/.test(type)) return 'struct of defaults';
  if (type === 'string') return `'${field.default ?? ''}'`;
  if (type === 'bytes') return 'empty';
  if (type === 'uuid') return 'zero';
  if (type === 'bool') return `${field.default ?? false}`;
  return `${BigInt(field.default ?? 0)}`;
}
