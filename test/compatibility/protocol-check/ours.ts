import { type Api, type ErrorName, errorCode, type Message, type VersionRange, zeroUuid } from '#protocol';
import { firstPrivateTag } from '#protocol/extensions/tagged-fields.ts';
import { type FieldShape, formatRange, intersection, isEmpty, type MessageShape } from './shape.ts';

type Field = Message['fields'][string];

export function shapesOfApi(api: Api): MessageShape[] {
  const ofRequest = { 'latest version unstable': `${api.latestVersionUnstable}`, listeners: [...api.listeners].sort().join(', ') };
  return [shapeOfMessage(api.request, 'request', ofRequest), shapeOfMessage(api.response, 'response')];
}

/** Describes the messages of an API that Kafka has removed. Only its name and API key are still defined. */
export function shapesOfRemovedApi({ key, name }: { readonly key: number; readonly name: string }): MessageShape[] {
  const rest = { 'api key': `${key}`, 'valid versions': 'none', 'flexible versions': 'none' };
  return [
    { name: `${name}Request`, properties: { kind: 'request', ...rest, 'latest version unstable': 'false', listeners: '' }, fields: [] },
    { name: `${name}Response`, properties: { kind: 'response', ...rest }, fields: [] },
  ];
}

export function shapeOfMessage(message: Message, kind: string, more: Record<string, string> = {}): MessageShape {
  return {
    name: message.name,
    properties: {
      kind,
      'api key': `${message.apiKey ?? 'none'}`,
      'valid versions': formatRange(message.versions),
      'flexible versions': formatRange(intersection(message.flexible, message.versions)),
      ...more,
    },
    fields: shapesOfFields(message.fields, message.versions, ''),
  };
}

function shapesOfFields(fields: Message['fields'], outer: VersionRange, prefix: string): FieldShape[] {
  return Object.entries(fields).flatMap(([name, field]) => shapesOfField(field, outer, `${prefix}${name}`));
}

function shapesOfField(field: Field, outer: VersionRange, path: string): FieldShape[] {
  const versions = intersection(field.versions, outer);
  // Kafka does not define the private fields of this project. If it ever uses their tags, its fields are reported as missing.
  if (isEmpty(versions) || (field.tag ?? 0) >= firstPrivateTag) return [];
  const element = field.element ?? field;
  const none = { min: 0, max: -1 };
  const shape: FieldShape = {
    path,
    properties: {
      type: `${field.element ? '[]' : ''}${element.kind === 'errorCode' ? 'int16' : element.kind}`,
      versions: formatRange(versions),
      nullable: formatRange(intersection(field.nullable ?? none, versions)),
      tag: field.tag === undefined ? 'none' : `${field.tag} in ${formatRange(intersection(field.taggedVersions ?? none, versions))}`,
      default: defaultText(field, versions),
      ignorable: `${field.ignorable}`,
      flexible: field.neverFlexible ? 'never' : 'like the message',
    },
  };
  return element.fields ? [shape, ...shapesOfFields(element.fields, versions, `${path}.`)] : [shape];
}

function defaultText(field: Field, versions: VersionRange): string {
  const written = field.explicitDefault;
  if (written === null) return 'null';
  switch (field.kind) {
    case 'array':
    case 'bytes':
      return 'empty';
    case 'records':
      return field.nullable === undefined || isEmpty(intersection(field.nullable, versions)) ? 'empty' : 'null';
    case 'struct':
      return 'struct of defaults';
    case 'string':
      return `'${written ?? ''}'`;
    case 'uuid':
      return (written ?? zeroUuid) === zeroUuid ? 'zero' : `${written}`;
    case 'bool':
      return `${written ?? false}`;
    case 'errorCode':
      return `${errorCode((written as ErrorName | undefined) ?? 'NONE')}`;
    default:
      return `${written ?? 0}`;
  }
}
