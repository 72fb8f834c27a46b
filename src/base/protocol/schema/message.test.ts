import { describe, expect, test } from 'vitest';
import { array, bytes, errorCode, int8, int16, int32, int64, records, string, struct, uuid } from './fields.ts';
import { type DecodedOf, decodeMessage, decodeMessageAt, defineMessage, encodeMessage, type InputOf } from './message.ts';
import { zeroUuid } from './uuid.ts';

const parcelMessage = defineMessage({
  name: 'Parcel',
  versions: '1-4',
  flexible: '3+',
  fields: {
    id: int32(),
    sender: string({ nullable: '2+', default: null }),
    weight: int64({ versions: '2+', default: -1n }),
    colour: int8({ versions: '2+', ignorable: true }),
    items: array({ name: string(), places: array(int32(), { versions: '4+', nullable: '4+' }) }),
    note: string({ versions: '3+', tag: 2 }),
    origin: struct({ x: int32({ default: -1 }), y: int32() }, { versions: '3+', tag: 0 }),
    stamp: struct({ x: int16() }, { versions: '4+', nullable: '4+', default: null }),
    errorCode: errorCode(),
  },
});
const minimalParcel: InputOf<typeof parcelMessage> = { id: 1, items: [], errorCode: 'NONE' };

function hex(version: number, value: InputOf<typeof parcelMessage>): string {
  return encodeMessage(parcelMessage, version, value).toString('hex');
}

describe('message versions', () => {
  test('a field that does not exist in the decoded version has its default value', () => {
    const decoded: DecodedOf<typeof parcelMessage> = decodeMessage(parcelMessage, 1, Buffer.from('0000000700016100000000ffff', 'hex'));

    expect(decoded).toEqual({
      id: 7,
      sender: 'a',
      weight: -1n,
      colour: 0,
      items: [],
      note: '',
      origin: { x: -1, y: 0 },
      stamp: null,
      errorCode: 'UNKNOWN_SERVER_ERROR',
    });
  });

  test('decoded objects do not share their default arrays and structs', () => {
    const bytes = encodeMessage(parcelMessage, 2, minimalParcel);
    const first = decodeMessage(parcelMessage, 2, bytes);
    first.origin.x = 9;
    first.items.push({ name: 'ring', places: [] });

    expect(decodeMessage(parcelMessage, 2, bytes)).toMatchObject({ origin: { x: -1, y: 0 }, items: [] });
  });

  test.each([
    { value: { ...minimalParcel, sender: 'a', weight: 5n }, error: /Parcel.weight is not supported in version 1/ },
    { value: { ...minimalParcel, sender: 'a', origin: { y: 3 } }, error: /Parcel.origin is not supported in version 1/ },
    {
      value: { ...minimalParcel, sender: 'a', items: [{ name: 'ring', places: [1] }] },
      error: /Parcel.items\[\].places is not supported in version 1/,
    },
    { value: { ...minimalParcel, sender: null }, error: /Parcel.sender cannot be null in version 1/ },
    { value: minimalParcel, error: /Parcel.sender cannot be null in version 1/ },
  ])('encoding throws $error for a field value that the message version does not support', ({ value, error }) => {
    expect(() => hex(1, value)).toThrow(error);
  });

  test('encoding ignores the value of an ignorable field that does not exist in the version', () => {
    expect(hex(1, { ...minimalParcel, sender: '', colour: 4 })).toBe(hex(1, { ...minimalParcel, sender: '' }));
  });

  test.each([0, 5, -1])('encoding or decoding the unsupported version %i throws UNSUPPORTED_VERSION', (version) => {
    expect(() => hex(version, minimalParcel)).toThrow('only 1-4');
    expect(() => decodeMessage(parcelMessage, version, Buffer.alloc(40))).toThrow('only 1-4');
  });
});

describe('tagged fields', () => {
  const untagged = hex(3, minimalParcel);

  test('tagged fields with default values are not encoded', () => {
    expect(untagged.endsWith('00')).toBe(true);
    expect(hex(3, { ...minimalParcel, note: '', origin: { x: -1, y: 0 } })).toBe(untagged);
  });

  test('tagged fields are encoded in the order of their tags', () => {
    const bytes = hex(3, { ...minimalParcel, note: 'a', origin: { y: 2 } });

    expect(bytes).toBe(`${untagged.slice(0, -2)}0200${'09ffffffff0000000200'}02020261`);
    expect(decodeMessage(parcelMessage, 3, Buffer.from(bytes, 'hex'))).toMatchObject({ note: 'a', origin: { x: -1, y: 2 } });
  });

  test('decoding skips a tagged field with an unknown tag', () => {
    const bytes = Buffer.from(`${untagged.slice(0, -2)}030103aabbcc02020261630100`, 'hex');

    expect(decodeMessage(parcelMessage, 3, bytes)).toMatchObject({ note: 'a', origin: { x: -1, y: 0 } });
  });

  test.each([
    { section: '016320aa', reason: 'an unknown tag exceeds the message' },
    { section: '0102030261', reason: 'a known tag exceeds the message' },
    { section: '010203026100', reason: 'a known tag has extra bytes' },
    { section: '01020102', reason: 'a known tag is truncated' },
    { section: 'ffffffff0f', reason: 'there are fewer bytes than tags' },
  ])('decoding the tagged fields $section fails: $reason', ({ section }) => {
    const bytes = Buffer.from(untagged.slice(0, -2) + section, 'hex');

    expect(() => decodeMessage(parcelMessage, 3, bytes)).toThrow(/^Parcel v3: /);
  });
});

test('a long error message is truncated, because a string that it quotes from the request may already have the maximum length', () => {
  const fields = { errorMessage: string({ nullable: '0+' }), name: string() };
  const failure = defineMessage({ name: 'Failure', versions: '0-1', flexible: '1+', fields });
  const quote = (length: number) => `Topic ${'é'.repeat(length)} does not exist.`;

  for (const version of [0, 1]) {
    const decode = (errorMessage: string | null) =>
      decodeMessage(failure, version, encodeMessage(failure, version, { errorMessage, name: 'a' })).errorMessage;
    expect(decode(quote(32_767))).toMatch(/^Topic é{994}\.\.\.$/);
    expect(decode(quote(100))).toBe(quote(100));
    expect(decode(null)).toBe(null);
  }
});

test('a nullable struct is encoded with the null marker -1 or 1', () => {
  const flat = defineMessage({ name: 'Flat', versions: '0', flexible: 'none', fields: { s: struct({ x: int8() }, { nullable: '0+' }) } });

  expect(encodeMessage(flat, 0, { s: null }).toString('hex')).toBe('ff');
  expect(encodeMessage(flat, 0, { s: { x: 5 } }).toString('hex')).toBe('0105');
  expect(decodeMessage(flat, 0, Buffer.from('ff', 'hex'))).toEqual({ s: null });
});

test('a nullable struct in a tagged field is encoded with the null marker 0 or 1', () => {
  const tagged = defineMessage({
    name: 'Tagged',
    versions: '0',
    flexible: '0+',
    fields: { s: struct({ x: int8() }, { nullable: '0+', tag: 0 }) },
  });

  expect(encodeMessage(tagged, 0, { s: null }).toString('hex')).toBe('01000100');
  expect(encodeMessage(tagged, 0, { s: { x: 5 } }).toString('hex')).toBe('010003010500');
  expect(decodeMessage(tagged, 0, Buffer.from('01000100', 'hex'))).toEqual({ s: null });
  expect(decodeMessage(tagged, 0, Buffer.from('010003010500', 'hex'))).toEqual({ s: { x: 5 } });
});

test('a field that is defined without the `default` option gets the default value of its type', () => {
  const plain = defineMessage({
    name: 'Plain',
    versions: '0-1',
    flexible: 'none',
    fields: {
      a: uuid({ versions: '1' }),
      b: bytes({ versions: '1' }),
      c: records({ versions: '1', nullable: '1' }),
      d: bytes({ versions: '1', nullable: '1' }),
    },
  });

  expect(decodeMessage(plain, 0, Buffer.alloc(0))).toEqual({ a: zeroUuid, b: Buffer.alloc(0), c: null, d: Buffer.alloc(0) });
});

test('decodeMessage rejects extra bytes, and decodeMessageAt ignores them', () => {
  const bytes = Buffer.concat([Buffer.from([9]), encodeMessage(parcelMessage, 2, minimalParcel), Buffer.from([1, 2])]);

  expect(() => decodeMessage(parcelMessage, 2, bytes.subarray(1))).toThrow('2 extra bytes after the message');
  expect(decodeMessageAt(parcelMessage, 2, bytes, 1)).toMatchObject({ value: { id: 1 }, end: bytes.length - 2 });
});

test('after a million characters of error messages in a response, further errors have no message', () => {
  const fields = { errors: array({ errorMessage: string({ nullable: '0+' }) }) };
  const failures = defineMessage({ name: 'Failures', versions: '0', flexible: '0+', fields });
  const errors = Array.from({ length: 100_000 }, () => ({ errorMessage: 'x'.repeat(8000) }));

  const encoded = encodeMessage(failures, 0, { errors });

  expect(encoded.length).toBeLessThan(1_300_000);
  const decoded = decodeMessage(failures, 0, encoded).errors;
  expect([decoded[0]!.errorMessage!.length, decoded.at(-1)!.errorMessage]).toEqual([1003, null]);
});
