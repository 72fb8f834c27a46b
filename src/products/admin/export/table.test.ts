import { expect, test } from 'vitest';
import type { LogRecord } from '#protocol';
import { mergeTypes, parseSchema, type SchemaType, type ValueType } from '#schemas';
import { finishSteps } from '#util';
import { Table } from './table.ts';

const typeOf = (type: SchemaType, schema: unknown) =>
  finishSteps(parseSchema({ type, schema: JSON.stringify(schema), references: [] })).valueType()!;
const avroRecord = (fields: Record<string, unknown>, name = 'R') => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
});
const avroType = (fields: Record<string, unknown>) => typeOf('AVRO', avroRecord(fields));

function rowOf(columns: ValueType, json: string, type = columns) {
  const record = { offset: 0n, timestamp: 0n, key: null, value: Buffer.from('bytes'), headers: [] } as unknown as LogRecord;
  return new Table({ key: undefined, value: columns }).toRow({
    partition: 0,
    record,
    key: undefined,
    value: { json, schema: { id: 7 }, type },
  });
}

test('a field whose name is taken gets a prefix, and the other fields keep their names', () => {
  const type = avroType({ key: 'int', value_key: 'int', id: 'int', ID: 'int' });

  const row = rowOf(type, '{"key":1,"value_key":2,"id":3,"ID":4}');

  expect(row).toMatchObject({ key: null, value_value_key: 1, value_key: 2, id: 3, value_ID: 4, error: null });
});

test.each([
  { old: 'int', now: 'long', kind: 'int64' },
  { old: 'long', now: 'float', kind: 'double' },
  { old: 'string', now: 'bytes', kind: 'json' },
  { old: 'long', now: { type: 'long', logicalType: 'timestamp-millis' }, kind: 'json' },
])('if the type of a field changes from $old to $now, its column gets the type $kind', ({ old, now, kind }) => {
  const value = mergeTypes(avroType({ field: now }), avroType({ field: old }));

  expect(new Table({ key: undefined, value }).columns.get('field')).toEqual({ kind });
});

test.each([
  { schema: { type: 'integer' }, json: '9223372036854775808', path: 'value.field' },
  { schema: { type: 'number' }, json: '9007199254740993', path: 'value.field' },
  { schema: { type: 'number' }, json: '12345678901234567890123', path: 'value.field' },
  { schema: { type: 'string', format: 'date-time' }, json: '"yesterday"', path: 'value.field' },
  { schema: { type: 'array', items: { properties: { a: { type: 'string' } } } }, json: '[{"b":1}]', path: 'value.field[0].b' },
])('if the value $json does not fit the columns of the schema $schema, the row contains the whole JSON', ({ schema, json, path }) => {
  const whole = `{"other":true,"field":${json}}`;

  const row = rowOf(typeOf('JSON', { properties: { other: { type: 'boolean' }, field: schema } }), whole);

  expect(row).toMatchObject({ other: true, value: whole, error: `No column can hold ${path}.` });
});

test('a string from a record with an unknown schema is not decoded as base64 into a bytes column', () => {
  const row = rowOf(avroType({ field: 'bytes' }), '{"field":"abcd"}', avroType({ field: 'string' }));

  expect([row['field'], row['value']]).toEqual([undefined, '{"field":"abcd"}']);
});

test('the column type stays bounded for a schema whose size doubles at each nesting level', () => {
  let schema = avroRecord({ leaf: 'int' }, 'R0');
  for (let level = 1; level < 40; level++) schema = avroRecord({ a: schema, b: `R${level - 1}` }, `R${level}`);
  const count = (type: ValueType): number =>
    type.kind === 'struct' ? [...type.fields.values()].reduce((sum, each) => sum + count(each), 0) : 1;

  expect(count(typeOf('AVRO', schema))).toBeLessThan(1000);
});
