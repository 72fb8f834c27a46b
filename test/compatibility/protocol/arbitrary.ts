import * as fc from 'fast-check';
import { allApis, errorNames, includesVersion, type Message } from '#protocol';
import { requestHeader, responseHeader } from '#protocol/frames/headers.ts';
import { defaultOf } from '#protocol/schema/defaults.ts';
import { createDeduplicator } from '#protocol/schema/unique.ts';
import { storedMessages } from '#protocol/stored/testing.ts';

type Field = Message['fields'][string];

/** All messages of the Kafka protocol: requests, responses, their headers, and stored messages. */
export const everyMessage: readonly Message[] = [
  ...[...allApis.values()].flatMap((api) => [api.request, api.response]),
  ...storedMessages,
  requestHeader,
  responseHeader,
];

/** The valid versions of a message in ascending order. */
export function versionsOf({ versions }: { readonly versions: { readonly min: number; readonly max: number } }): number[] {
  return Array.from({ length: versions.max - versions.min + 1 }, (_, index) => versions.min + index);
}

/** Created once, because that takes longer than generating a value. */
const anyString = fc.string({ unit: 'binary', maxLength: 12 });
const anyErrorName = fc.constantFrom(...errorNames);

/** Generates random values for all fields of a message. Fields that do not exist in this version get their defaults. */
export function valuesOf(message: Message, version: number, strings = anyString): fc.Arbitrary<unknown> {
  return structValues(message.fields, version, strings);
}

function structValues(fields: Message['fields'], version: number, strings: fc.Arbitrary<string>): fc.Arbitrary<Record<string, unknown>> {
  return fc.record(Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, fieldValues(field, version, strings)])), {
    noNullPrototype: true,
  });
}

function fieldValues(field: Field, version: number, strings: fc.Arbitrary<string>): fc.Arbitrary<unknown> {
  if (!includesVersion(field.versions, version)) return fc.constant(defaultOf(field));
  const values = presentValues(field, version, strings);
  const canBeNull = field.nullable !== undefined && includesVersion(field.nullable, version);
  return canBeNull ? fc.option(values, { freq: 3 }) : values;
}

function presentValues(field: Field, version: number, strings: fc.Arbitrary<string>): fc.Arbitrary<unknown> {
  switch (field.kind) {
    case 'int8':
      return fc.integer({ min: -0x80, max: 0x7f });
    case 'int16':
      return fc.integer({ min: -0x8000, max: 0x7fff });
    case 'int32':
      return fc.integer();
    case 'int64':
      return fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
    case 'uint16':
      return fc.integer({ min: 0, max: 0xffff });
    case 'float64':
      return fc.double();
    case 'bool':
      return fc.boolean();
    case 'string':
      return strings;
    case 'bytes':
    case 'records':
      return fc.uint8Array({ maxLength: 20 }).map((bytes) => Buffer.from(bytes));
    case 'uuid':
      return fc.uint8Array({ minLength: 16, maxLength: 16 }).map((bytes) => Buffer.from(bytes).toString('base64url'));
    case 'errorCode':
      return anyErrorName;
    case 'array':
      return fc
        .array(fieldValues(field.element!, version, strings), { maxLength: 3 })
        .map(createDeduplicator(field, version) ?? ((list) => list));
    case 'struct':
      return structValues(field.fields!, version, strings);
  }
}
