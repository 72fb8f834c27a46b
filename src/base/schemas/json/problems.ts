/** The incompatibilities of JSON schemas. The name of a rule describes the change from the writer to the reader. */
import { describeJson, formatPath, type JsonNode, quote } from '../json-text/index.ts';
import type { Incompatibility } from '../model/format.ts';
import { describeTypes } from './schema.ts';

/**
 * The texts for a problem and its two fixes. The first fix applies if the new schema is the reader. The second fix applies if the new
 * schema is the writer.
 */
type Texts = readonly [problem: string, fixOfReader: string, fixOfWriter: string];

export interface Problem {
  readonly rule: string;
  /** The path to the problem. It is a linked list, so that an outer comparison can prepend its key without copying the path. */
  readonly path?: Path | undefined;
  readonly describe: (reader: string, writer: string) => Texts;
}

interface Path {
  /** A property name or an array index. -1 stands for all items of an array, and `*` for all undeclared properties. */
  readonly key: string | number;
  readonly rest: Path | undefined;
}

export function under(key: string | number, problems: readonly Problem[]): Problem[] {
  return problems.map((problem) => ({ ...problem, path: { key, rest: problem.path } }));
}

export function toIncompatibility({ rule, path, describe }: Problem, readerIsNew: boolean): Incompatibility {
  const keys: (string | number)[] = [];
  for (let next = path; next !== undefined; next = next.rest) keys.push(next.key);
  const field = formatPath(keys.slice(-30)).replaceAll('[-1]', '[]').replaceAll('["*"]', '.*').replace(/^\./, '');
  const [problem, fixOfReader, fixOfWriter] = readerIsNew
    ? describe('the new schema', 'the old schema')
    : describe('the old schema', 'the new schema');
  return { rule, field, problem: problem[0]!.toUpperCase() + problem.slice(1), fix: readerIsNew ? fixOfReader : fixOfWriter };
}

function problem(rule: string, describe: Problem['describe']): Problem {
  return { rule, describe };
}

const lenient = 'set compatibilityPolicy to LENIENT in the config of the subject (schema config SUBJECT --compatibility-policy=LENIENT)';

export const problems = {
  type: (readerTypes: number, writerTypes: number) =>
    problem((readerTypes & writerTypes) === 0 ? 'TYPE_CHANGED' : 'TYPE_NARROWED', (reader, writer) => [
      `${reader} accepts ${describeTypes(readerTypes)}, but ${writer} allows ${describeTypes(writerTypes & ~readerTypes)}.`,
      `Also accept ${describeTypes(writerTypes & ~readerTypes)}, or use a property with another name.`,
      `Allow only ${describeTypes(readerTypes)}, or use a property with another name.`,
    ]),
  value: (value: JsonNode, isEnum: boolean, reason: () => string) =>
    problem(isEnum ? 'ENUM_ARRAY_NARROWED' : 'VALUE_REJECTED', (reader, writer) => [
      `${writer} allows ${describeJson(value)}, but ${reader} rejects it: ${reason()}.`,
      isEnum ? `Add ${describeJson(value)} to "enum".` : `Accept ${describeJson(value)}.`,
      `Remove ${describeJson(value)} from "enum".`,
    ]),
  /**
   * Creates the problem for a keyword that differs between reader and writer.
   * @param change the end of the rule name, which says how the value has changed. It is used only if both schemas have the keyword
   */
  keyword: (keyword: string, readerValue: string, writerValue?: string, change = 'CHANGED') =>
    problem(`${keyword.replace(/[A-Z]/g, '_$&').toUpperCase()}_${writerValue === undefined ? 'ADDED' : change}`, (reader, writer) => [
      `${reader} has "${keyword}" (${readerValue}), but ${writer} has ${writerValue ?? 'no such limit'}.`,
      `Remove "${keyword}"${writerValue === undefined ? '' : `, or use ${writerValue}`}.`,
      `Keep "${keyword}" as it was (${readerValue}).`,
    ]),
  subschema: (keyword: string) =>
    problem(`${keyword.toUpperCase()}_NARROWED`, (reader, writer) => [
      `"${keyword}" in ${reader} can reject values that ${writer} allows.`,
      `Remove "${keyword}", or keep it as it was.`,
      `Keep "${keyword}" as it was.`,
    ]),
  branch: (keyword: string, types: number) =>
    problem('SUM_TYPE_NARROWED', (reader, writer) => [
      `${writer} allows ${describeTypes(types)} that no schema of "${keyword}" in ${reader} accepts.`,
      `Add a schema for these values to "${keyword}".`,
      `Allow only values that "${keyword}" of the old schema accepts.`,
    ]),
  overlap: () =>
    problem('COMBINED_TYPE_CHANGED', (reader, writer) => [
      `${reader} has "oneOf", but "anyOf" in ${writer} allows values that match several schemas.`,
      'Keep "anyOf".',
      'Keep "oneOf".',
    ]),
  required: () =>
    problem('REQUIRED_ATTRIBUTE_ADDED', (reader, writer) => [
      `${reader} requires the property, but ${writer} does not.`,
      'Remove the property from "required". Only a new property with a default, in a closed object, can be required.',
      'Keep the property in "required".',
    ]),
  addedToOpenObject: () =>
    problem('PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL', (reader, writer) => [
      `${reader} declares the property, but the object is open in ${writer}, so its records can have any value with this name.`,
      `Either ${lenient}, or close the object with "additionalProperties": false. Closing it is incompatible too, so register that version with the compatibility level NONE.`,
      `Either ${lenient}, or close the object with "additionalProperties": false.`,
    ]),
  removedFromClosedObject: (isRequired: boolean) =>
    problem('PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL', (reader, writer) => [
      `${writer} declares the property, but ${reader} lacks it and allows no additional properties.`,
      `Keep the property as an optional one${isRequired ? '' : `, or ${lenient}`}.`,
      `Remove the property, or ${isRequired ? 'make it optional and ' : ''}${lenient}.`,
    ]),
  closed: () =>
    problem('ADDITIONAL_PROPERTIES_REMOVED', (reader, writer) => [
      `${writer} allows properties that it does not declare, but ${reader} does not.`,
      'Keep the object open, or register this version with the compatibility level NONE.',
      'Keep "additionalProperties": false.',
    ]),
  dependency: (name: string) =>
    problem('DEPENDENCY_NARROWED', (reader, writer) => [
      `${reader} has rules for objects with the property ${quote(name)} that ${writer} lacks.`,
      `Remove the dependency of ${quote(name)}, or keep it as it was.`,
      `Keep the dependency of ${quote(name)}.`,
    ]),
  tooComplex: () =>
    problem('SCHEMA_TOO_COMPLEX', () => {
      const fix = 'Use fewer "anyOf", "oneOf" and patterns, or register this version with the compatibility level NONE.';
      return ['comparing the new schema with the old schema takes too long.', fix, fix];
    }),
};
