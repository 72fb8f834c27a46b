import { describe, expect, test } from 'vitest';
import { finishSteps } from '#util';
import { array, avro, enumOf, field, fixed, hex, map, record } from './testing.ts';

const canonical = (...args: Parameters<typeof avro>) => finishSteps(avro(...args).canonicalText(false));
const suit = enumOf('Suit', ['A', 'B']);

describe('canonical text', () => {
  test.each([
    ['a primitive is its name', '{"type": "string"}', '"string"'],
    [
      'keys have a fixed order, and properties come after them',
      '{"z":1,"aliases":["a.Old","b.Old"],"fields":[{"y":1,"order":"IGNORE","default":1,"doc":"d","type":"int","name":"f"}],"doc":"D","name":"a.R","type":"record"}',
      '{"type":"record","name":"R","namespace":"a","doc":"D","fields":[{"name":"f","type":"int","doc":"d","default":1,"order":"ignore","y":1}],"z":1,"aliases":["Old","b.Old"]}',
    ],
    [
      'a repeated namespace is dropped',
      record('a.R', { f: fixed('F', 1, { namespace: 'a' }), g: 'a.F', h: fixed('G', 1, { namespace: '' }) }),
      '{"type":"record","name":"R","namespace":"a","fields":[{"name":"f","type":{"type":"fixed","name":"F","size":1}},{"name":"g","type":"F"},{"name":"h","type":{"type":"fixed","name":"G","namespace":"","size":1}}]}',
    ],
    [
      'a type is defined where it is first used',
      [array('F'), fixed('F', 1)],
      '[{"type":"array","items":{"type":"fixed","name":"F","size":1}},"F"]',
    ],
    [
      'numbers and escapes are written as in Java',
      '{"type":"int","p":[1.50,1e2,1e7,0.0001,-0,5e-324,9007199254740993,"\\u001f\\u00fc\\\\u001f"]}',
      '{"type":"int","p":[1.5,100.0,1.0E7,1.0E-4,0,4.9E-324,9007199254740993,"\\u001Fü\\\\u001f"]}',
    ],
  ])('%s', (_, schema, expected) => {
    expect(canonical(schema)).toBe(expected);
    expect(canonical(expected)).toBe(expected);
  });

  test('a referenced type appears only by name', () => {
    const address = record('shop.Address', { suit });

    expect(canonical(array('shop.Address'), [address])).toBe('{"type":"array","items":"shop.Address"}');
  });

  test('normalization sorts properties, aliases and the keys of defaults, but not fields', () => {
    const schema = record(
      'R',
      { b: field(map('int'), { default: { y: 1, x: 2 } }), a: 'int' },
      { z: { y: 1, x: 2 }, c: 1, aliases: ['B', 'A'] },
    );

    expect(finishSteps(avro(schema).canonicalText(true))).toBe(
      '{"type":"record","name":"R","fields":[{"name":"b","type":{"type":"map","values":"int"},"default":{"x":2,"y":1}},{"name":"a","type":"int"}],"c":1,"z":{"x":2,"y":1},"aliases":["A","B"]}',
    );
  });
});

describe('parsing', () => {
  test('a schema may have comments', () => {
    const schema = '// Owned by billing\n{"type":"record","name":"Paid","fields":[/* cents */{"name":"amount","type":"int"}]}';

    expect(avro(schema).decode(hex('0e'))).toBe('{"amount":7}');
  });

  test('two references may define the same type in the same way', () => {
    const references = [record('A', { suit }), record('B', { suit: { ...suit, doc: 'other' } })];

    expect(avro(record('R', { a: 'A', b: 'B' }), references).decode(hex('00 02'))).toBe('{"a":{"suit":"A"},"b":{"suit":"B"}}');
  });

  test('an error has the code 42201, and the line and column of the mistake', () => {
    const schema = '{"type": "record", "name": "R", "fields": [\n  {"name": "a", "type": "strng"}]}';
    const message = 'Invalid schema at line 2, column 25: unknown type "strng"; did you mean "string"?';

    expect(() => avro(schema)).toThrow(expect.objectContaining({ errorCode: 42201, message }));
  });

  test.each<[unknown, string]>([
    ['{"type": "int",}', 'column 16: expected a key in double quotes'],
    [7, 'expected a type: a name, an object or an array, but found 7'],
    [{ type: 'record', name: 'R' }, 'the object has no "fields"'],
    [{ type: { type: 'int' } }, 'expected a string for "type", but found an object'],
    [record('R', { a: 'array' }), '"array" needs an object of its own'],
    [record('shop.R', { a: 'Customer' }), 'unknown type "shop.Customer"; define it, or add a reference to its schema'],
    [record('int', {}), '"int" is a primitive type'],
    [enumOf('E', ['A', 'A']), 'duplicate symbol "A"'],
    [fixed('F', -1), 'expected a number of bytes, but found -1'],
    [['int', ['long']], 'a union cannot contain a union'],
    [['long', { type: 'long', logicalType: 'time-micros' }], 'the union already contains long'],
    [['F', fixed('F', 1)], 'the union already contains F'],
    [[map('int'), fixed('map', 1)], 'the union already contains map'],
    [record('R', { a: fixed('F', 1), b: fixed('F', 2) }), 'F is already defined in another way'],
  ])('%j is invalid: %s', (schema, message) => {
    expect(() => avro(schema, [], { isRegistered: true })).toThrow(message);
  });

  test.each<[unknown, string]>([
    [record('R', { a: field('string', { default: null }) }), 'invalid default of the field a: expected string, but found null; add "null"'],
    [record('R', { a: field('int', { default: 2 ** 31 }) }), 'expected int, but found 2147483648'],
    [record('R', { a: field(record('S', { b: 'int' }), { default: {} }) }), 'expected record S, but found an object'],
    [enumOf('E', ['A'], { default: 'Z' }), 'the default "Z" is not a symbol of E'],
    [record('my-shop.R', {}), 'invalid name "my-shop"'],
    [record('R', { '1st': 'int' }), 'invalid name "1st"'],
    [record('R', { a: record('shop.S', { b: ['null', 'R'] }) }), 'unknown type "shop.R"'],
  ])('the invalid schema %j is accepted only if it is already registered: %s', (schema, message) => {
    expect(() => avro(schema)).toThrow(message);
    expect(avro(schema, [], { isRegistered: true }).type).toBe('AVRO');
  });
});

describe('compatibility', () => {
  const compare = (reader: unknown, writer: unknown, readerIsNew = true) =>
    finishSteps(avro(reader).findIncompatibilities(avro(writer), { readerIsNew, isLenient: false }));
  const list = (value: string) => record('List', { value, next: ['null', 'List'] });

  test.each<[string, unknown, unknown, string]>([
    ['long reads int', 'long', 'int', 'TYPE_MISMATCH'],
    ['float reads long', 'float', 'long', 'TYPE_MISMATCH'],
    ['double reads float', map('double'), map('float'), 'TYPE_MISMATCH'],
    ['a union reads its branch', ['null', 'int'], 'int', 'TYPE_MISMATCH'],
    ['a union reads a smaller one', ['null', 'int', 'string'], ['int', 'null'], 'MISSING_UNION_BRANCH'],
    ['an enum reads fewer symbols', suit, enumOf('Suit', ['B']), 'MISSING_ENUM_SYMBOLS'],
    ['a reader ignores a field', record('R', {}), record('R', { a: 'int' }), 'READER_FIELD_MISSING_DEFAULT_VALUE'],
    [
      'an alias matches a field',
      record('R', { b: field('int', { aliases: ['a'] }) }),
      record('R', { a: 'int' }),
      'READER_FIELD_MISSING_DEFAULT_VALUE',
    ],
    ['an alias matches a type', fixed('n.G', 1, { aliases: ['F'] }), fixed('n.F', 1), 'NAME_MISMATCH'],
    ['a recursive type is promoted', list('long'), list('int'), 'TYPE_MISMATCH'],
  ])("the reader schema can read the writer schema's data, but not vice versa: %s", (_, reader, writer, rule) => {
    expect(compare(reader, writer)).toEqual([]);
    expect(compare(writer, reader).map((problem) => problem.rule)).toEqual([rule]);
  });

  const logical = (type: string, logicalType: string) => ({ type, logicalType });
  const decimal = (precision: number, scale?: number) => ({ ...logical('bytes', 'decimal'), precision, scale });
  const money = (name: string, scale: number) => fixed(name, 8, { logicalType: 'decimal', precision: 10, scale });
  const debezium = (name: string) => ({ type: 'long', 'connect.name': `io.debezium.time.${name}` });
  const [millis, micros] = [logical('long', 'timestamp-millis'), logical('long', 'timestamp-micros')];

  test.each<[string, unknown, unknown]>([
    ['another scale', decimal(10, 4), decimal(10, 2)],
    ['a removed scale', decimal(10), decimal(10, 2)],
    ['another scale of a fixed', money('M', 4), money('M', 2)],
    ['a big-decimal for a decimal', logical('bytes', 'big-decimal'), decimal(10, 2)],
    ['a decimal for a string', decimal(10, 2), 'string'],
    ['a string for a decimal', 'string', decimal(10, 2)],
    ['a decimal for a UUID', fixed('F', 16, { logicalType: 'decimal', precision: 9 }), fixed('F', 16, { logicalType: 'uuid' })],
    ['another unit of a timestamp', micros, millis],
    ['another unit of a time', logical('long', 'time-micros'), logical('int', 'time-millis')],
    ['a misspelled unit', logical('long', 'Timestamp-Micros'), millis],
    ['a scale in quotes', { type: 'bytes', logicalType: 'decimal', precision: 10, scale: '4' }, decimal(10, 2)],
    ['another unit of Debezium', debezium('MicroTimestamp'), debezium('Timestamp')],
    ['a timestamp for a date', millis, logical('int', 'date')],
    ['local time for UTC', logical('long', 'local-timestamp-millis'), millis],
    ['a change in a union', ['null', micros], ['null', millis]],
    ['a change beside a branch that no reader would choose', ['double', micros], millis],
    ['a change in the first branch that fits', [millis, 'double'], logical('int', 'date')],
    ['a change beside a type of another namespace', [money('a.M', 2), money('b.M', 4)], money('b.M', 2)],
    ['a change in a map of arrays', map(array(micros)), map(array(millis))],
    ['a change in a record of a union', ['null', record('R', { at: micros })], record('R', { at: millis })],
  ])('a reader must not give the same bytes another meaning: %s', (_, reader, writer) => {
    expect(compare(reader, writer).map(({ rule }) => rule)).toEqual(['LOGICAL_TYPE_CHANGED']);
  });

  test('another meaning does not hide that a fixed type has another size', () => {
    const [reader, writer] = [fixed('F', 8, { logicalType: 'decimal', precision: 9 }), fixed('F', 16, { logicalType: 'uuid' })];

    expect(compare(reader, writer).map(({ rule }) => rule)).toEqual(['FIXED_SIZE_MISMATCH']);
  });

  test('a changed scale in a referenced schema names the field and both scales', () => {
    const order = (scale: number) => avro(record('Order', { price: 'Price' }), [record('Price', { amount: decimal(10, scale) })]);

    expect(finishSteps(order(4).findIncompatibilities(order(2), { readerIsNew: true, isLenient: false }))).toMatchObject([
      {
        field: 'Order.price.amount',
        problem: expect.stringContaining('decimal with scale 4 in the new schema and decimal with scale 2 in the old schema'),
      },
    ]);
  });

  test('a union reads a date with its own branch, although an earlier branch is a timestamp', () => {
    expect(compare([millis, logical('int', 'date')], logical('int', 'date'))).toEqual([]);
  });

  test.each<[string, unknown, unknown]>([
    ['string and bytes', 'string', 'bytes'],
    ['the precision of a decimal', decimal(10, 2), decimal(20, 2)],
    ['the spelling of the scale 0', decimal(10), decimal(10, 0)],
    ['a timestamp on a plain long', millis, 'long'],
    ['a decimal on plain bytes', decimal(10, 2), 'bytes'],
    ['a UUID on a plain string', logical('string', 'uuid'), 'string'],
    ['namespaces', record('a.R', {}), record('b.R', {})],
    ['logical types', { type: 'int', logicalType: 'date' }, 'int'],
    ['fields with defaults', record('R', { a: field('int', { default: 0 }) }), record('R', {})],
    ['symbols of enums with defaults', enumOf('E', ['A'], { default: 'A' }), enumOf('E', ['B'], { default: 'B' })],
  ])('schemas that differ in %s are compatible in both directions', (_, first, second) => {
    expect([...compare(first, second), ...compare(second, first)]).toEqual([]);
  });

  test('each problem names the field, the rule and the fix, also inside a union', () => {
    const order = (item: Record<string, unknown>) => record('shop.Order', { items: ['null', array(record('Item', item))] });
    const reader = order({ price: 'int', code: fixed('Code', 2), id: field('int', { aliases: ['key'] }), note: 'string' });
    const writer = order({ price: 'double', code: fixed('Code', 3), id: 'int', key: 'int' });

    expect(compare(reader, writer).map(Object.values)).toEqual([
      [
        'TYPE_MISMATCH',
        'Order.items.price',
        'The type is int in the new schema and double in the old schema, and int cannot read double.',
        'Keep the type double, or add a new field with a default.',
      ],
      [
        'FIXED_SIZE_MISMATCH',
        'Order.items.code',
        'Code has 2 bytes in the new schema, but 3 in the old schema.',
        expect.stringContaining('size 3'),
      ],
      ['AMBIGUOUS_FIELD_ALIAS', 'Order.items.id', expect.stringContaining('id, key'), 'Remove aliases until only one field matches.'],
      [
        'READER_FIELD_MISSING_DEFAULT_VALUE',
        'Order.items.note',
        'The new schema adds the field note without a default.',
        expect.stringContaining('Give the field a default.'),
      ],
    ]);
  });

  test('if the writer is the new schema, the suggested fix changes the writer', () => {
    expect(compare(record('R', { a: 'int' }), record('R', {}), false)).toMatchObject([
      {
        problem: 'The new schema removes the field a, which has no default in the old schema.',
        fix: 'Keep the field, or first register a version that gives it a default.',
      },
    ]);
  });
});
