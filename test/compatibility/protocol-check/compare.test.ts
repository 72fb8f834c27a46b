import { expect, test } from 'vitest';
import { allApis } from '#protocol';
import { array, defineMessage, errorCode, int8, int32, int64, string, struct, uuid } from '#protocol/schema/index.ts';
import { storedMessages } from '#protocol/stored/testing.ts';
import { compare } from './compare.ts';
import { parseDefinition, shapeOfDefinition } from './kafka.ts';
import { shapeOfMessage, shapesOfApi } from './ours.ts';

/** A message definition that uses all features of Kafka's format: comments, open version ranges, numbers as text, common structs. */
const definition = `{
  // A note, and "a quote".
  "apiKey": 7, "type": "data", "name": "Parcel", "validVersions": "1-3", "flexibleVersions": "2+",
  "fields": [
    { "name": "Sender", "type": "string", "versions": "0+", "nullableVersions": "2+", "default": "null", "about": "see // nowhere" },
    { "name": "ErrorCode", "type": "int16", "versions": "0+", "ignorable": true },
    { "name": "Gone", "type": "int8", "versions": "0" },
    { "name": "Items", "type": "[]Item", "versions": "0+", "fields": [
      { "name": "Weight", "type": "int32", "versions": "0+", "default": "0x10" },
      { "name": "Places", "type": "[]Place", "versions": "2+", "nullableVersions": "2+" }
    ] },
    { "name": "Origin", "type": "Place", "taggedVersions": "3+", "tag": 0 }
  ],
  "commonStructs": [{ "name": "Place", "versions": "0+", "fields": [{ "name": "Id", "type": "uuid", "versions": "0+" }] }]
}`;
const kafkaMessages = [shapeOfDefinition(parseDefinition(definition))];

const placeFields = { id: uuid() };
const itemFields = { weight: int32({ default: 16 }), places: array(placeFields, { versions: '2+', nullable: '2+' }) };
const parcelFields = {
  sender: string({ nullable: '2+', default: null }),
  errorCode: errorCode({ ignorable: true }),
  items: array(itemFields),
  origin: struct(placeFields, { versions: '3+', tag: 0 }),
};

function parcelWith(changes: {
  versions?: string;
  flexible?: string;
  apiKey?: number;
  fields?: Parameters<typeof defineMessage>[0]['fields'];
}) {
  return [
    shapeOfMessage(
      defineMessage({ name: 'Parcel', apiKey: 7, versions: '1-3', flexible: '2+', fields: parcelFields, ...changes }),
      'stored',
    ),
  ];
}

test("no difference is reported if a message schema matches Kafka's definition", () => {
  expect(compare(kafkaMessages, parcelWith({}))).toEqual([]);
});

test.each([
  { changed: parcelWith({ versions: '1-4' }), difference: 'Parcel: valid versions is 1-3 in Kafka, 1-4 here' },
  { changed: parcelWith({ flexible: '3+' }), difference: 'Parcel: flexible versions is 2-3 in Kafka, 3 here' },
  { changed: parcelWith({ apiKey: 8 }), difference: 'Parcel: api key is 7 in Kafka, 8 here' },
  {
    changed: parcelWith({ fields: { ...parcelFields, items: array({ ...itemFields, weight: int64({ default: 16n }) }) } }),
    difference: 'Parcel items.weight: type is int32 in Kafka, int64 here',
  },
  {
    changed: parcelWith({ fields: { ...parcelFields, items: array({ ...itemFields, weight: int32({ default: 17 }) }) } }),
    difference: 'Parcel items.weight: default is 16 in Kafka, 17 here',
  },
  {
    changed: parcelWith({ fields: { ...parcelFields, errorCode: errorCode() } }),
    difference: 'Parcel errorCode: ignorable is true in Kafka, false here',
  },
  {
    changed: parcelWith({ fields: { ...parcelFields, sender: string({ nullable: '1+', default: null }) } }),
    difference: 'Parcel sender: nullable is 2-3 in Kafka, 1-3 here',
  },
  {
    changed: parcelWith({ fields: { ...parcelFields, sender: string({ nullable: '2+' }) } }),
    difference: "Parcel sender: default is null in Kafka, '' here",
  },
  {
    changed: parcelWith({ fields: { ...parcelFields, sender: string({ nullable: '2+', default: null, flexible: 'none' }) } }),
    difference: 'Parcel sender: flexible is like the message in Kafka, never here',
  },
  {
    changed: parcelWith({ fields: { ...parcelFields, origin: struct(placeFields, { versions: '3+', tag: 1 }) } }),
    difference: 'Parcel origin: tag is 0 in 3 in Kafka, 1 in 3 here',
  },
  {
    changed: parcelWith({
      fields: {
        ...parcelFields,
        items: array({ weight: itemFields.weight, places: array(placeFields, { versions: '3+', nullable: '2+' }) }),
      },
    }),
    difference: 'Parcel items.places: versions is 2-3 in Kafka, 3 here',
  },
  { changed: parcelWith({ fields: { ...parcelFields, extra: int8() } }), difference: 'Parcel extra: not in Kafka' },
  {
    changed: parcelWith({ fields: { ...parcelFields, items: array({ weight: itemFields.weight }) } }),
    difference: 'Parcel items.places: missing here',
  },
  {
    changed: parcelWith({
      fields: { errorCode: parcelFields.errorCode, sender: parcelFields.sender, items: parcelFields.items, origin: parcelFields.origin },
    }),
    difference: 'Parcel: sender comes next in Kafka, errorCode here',
  },
])("a difference between a message schema and Kafka's definition is reported: $difference", ({ changed, difference }) => {
  expect(compare(kafkaMessages, changed)).toContain(difference);
});

test('a message that exists only in Kafka or only in this project is reported', () => {
  expect(compare(kafkaMessages, [])).toEqual(['Parcel: missing here']);
  expect(compare([], parcelWith({}))).toEqual(['Parcel: not in Kafka']);
});

test('all message schemas of this project can be compared, and their names are unique', () => {
  const shapes = [...[...allApis.values()].flatMap(shapesOfApi), ...storedMessages.map((message) => shapeOfMessage(message, 'stored'))];

  expect(new Set(shapes.map((shape) => shape.name)).size).toBe(shapes.length);
  expect(compare(shapes, shapes)).toEqual([]);
});
