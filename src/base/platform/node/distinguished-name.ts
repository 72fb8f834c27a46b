/** The attribute names that Java uses in distinguished names. Java writes other attributes as an OID with an encoded value. */
const attributeNames = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
]);

const tags = {
  integer: 0x02,
  objectId: 0x06,
  utf8: 0x0c,
  printable: 0x13,
  t61: 0x14,
  ia5: 0x16,
  general: 0x1b,
  universal: 0x1c,
  bmp: 0x1e,
};
const explicitVersion = 0xa0;

interface Element {
  readonly tag: number;
  /** The encoded element, including its tag and length. */
  readonly encoded: Buffer;
  readonly content: Buffer;
}

/**
 * The subject of a certificate as Java's `X500Principal.getName()` returns it: RFC 2253, with the most specific part first. Kafka applies
 * `ssl.principal.mapping.rules` to this text, and ACLs contain it. Node's own formats have another order and other escapes.
 * @param certificate an X.509 certificate in DER
 */
export function subjectOf(certificate: Buffer): string {
  const [toBeSigned] = elementsIn(elementsIn(certificate)[0]!.content);
  const fields = elementsIn(toBeSigned!.content);
  // The certificate's fields are: version (optional), serialNumber, signature, issuer, validity and subject.
  const subject = fields[fields[0]!.tag === explicitVersion ? 5 : 4]!;
  return elementsIn(subject.content)
    .toReversed()
    .map(({ content }) => elementsIn(content).map(formatAttribute).join('+'))
    .join(',');
}

function formatAttribute({ content }: Element): string {
  const [type, value] = elementsIn(content) as [Element, Element];
  const id = formatObjectId(type.content);
  const name = attributeNames.get(id);
  const text = decodeText(value);
  return name === undefined || text === undefined ? `${name ?? id}=#${value.encoded.toString('hex')}` : `${name}=${escapeText(text)}`;
}

/** Decodes a text value; undefined for other types. */
function decodeText({ tag, content }: Element): string | undefined {
  switch (tag) {
    case tags.utf8:
      return content.toString('utf8');
    case tags.printable:
    case tags.ia5:
    case tags.general:
      return content.toString('ascii');
    case tags.t61:
      return content.toString('latin1');
    case tags.bmp:
      return Buffer.from(content).swap16().toString('utf16le');
    default:
      return undefined;
  }
}

function escapeText(text: string): string {
  const escaped = text.replace(/[,=+<>#;"\\]/g, '\\$&').replaceAll('\0', '\\00');
  return escaped.replace(/^[ \r]+|[ \r]+$/g, (spaces) => spaces.replace(/./gs, '\\$&'));
}

function formatObjectId(bytes: Buffer): string {
  const parts: bigint[] = [];
  let part = 0n;
  for (const byte of bytes) {
    part = (part << 7n) | BigInt(byte & 0x7f);
    if (byte & 0x80) continue;
    parts.push(part);
    part = 0n;
  }
  const [first = 0n, ...rest] = parts;
  const root = first < 80n ? first / 40n : 2n;
  return [root, first - root * 40n, ...rest].join('.');
}

/** Splits a sequence of DER elements. An element with an invalid length is cut off, or throws a RangeError. */
export function elementsIn(bytes: Buffer): Element[] {
  const elements: Element[] = [];
  for (let start = 0; start < bytes.length;) {
    let length = bytes[start + 1]!;
    let contentStart = start + 2;
    if (length >= 0x80) {
      const lengthBytes = length & 0x7f;
      length = bytes.readUIntBE(contentStart, lengthBytes);
      contentStart += lengthBytes;
    }
    const end = contentStart + length;
    elements.push({ tag: bytes[start]!, encoded: bytes.subarray(start, end), content: bytes.subarray(contentStart, end) });
    start = end;
  }
  return elements;
}
