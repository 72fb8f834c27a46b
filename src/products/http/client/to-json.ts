/**
 * Converts the body of a request to JSON. Bytes become `{"base64":"..."}`. A bigint in the value of a record becomes a number with all its
 * digits, so a record that was read can be written again unchanged. Other bigints become strings, as the API expects.
 * @param hasRecords whether the body is a record or a list of records
 * @throws TypeError if JSON would lose a value
 */
export function toJson(body: unknown, hasRecords = false): string {
  const records = new Set<unknown>(hasRecords ? [body].flat() : []);
  let hasBigints = false;
  const json = stringify(body, records, (value) => {
    hasBigints = true;
    return String(value);
  });
  if (!hasBigints) return json;
  // Older JavaScript engines lack JSON.rawJSON. So write each bigint as a string with a marker that no other string contains. Then remove
  // the marker and the quotes from the JSON text.
  let marker = 'bigint';
  while (json.includes(marker)) marker += marker;
  return stringify(body, records, (value) => `${marker}${value}`).replaceAll(new RegExp(`"${marker}(-?\\d+)"`, 'g'), '$1');
}

/** @param formatBigint formats the bigints in the values of `records` */
function stringify(body: unknown, records: ReadonlySet<unknown>, formatBigint: (value: bigint) => string): string {
  /** Tracks the objects and arrays that are nested in record values. */
  const valueParts = new Set<unknown>();
  return JSON.stringify(body, function (this: Readonly<Record<string, unknown>>, name: string, value: unknown) {
    // Read the original value from `this`. `value` is already the result of toJSON, which would have turned a Buffer into a plain object.
    const bytes = bytesOf(this[name]);
    if (bytes !== undefined) return { base64: toBase64(bytes) };
    const isInValue = valueParts.has(this) || (records.has(this) && (name === 'value' || (name === 'key' && isJsonKey(this))));
    if (typeof value === 'bigint') return isInValue ? formatBigint(value) : String(value);
    const lostType = lostTypeOf(value);
    if (lostType !== undefined) throw new TypeError(`JSON cannot express the value of "${name}", which is of type ${lostType}`);
    if (isInValue && typeof value === 'object') valueParts.add(value);
    return value;
  });
}

/** Whether the key of a record is sent as JSON. Otherwise the key is text, so a bigint key becomes a string. */
function isJsonKey({ key, keySchema }: Readonly<Record<string, unknown>>): boolean {
  return typeof key === 'object' || keySchema !== undefined;
}

export function toBase64(bytes: Uint8Array): string {
  let text = '';
  const step = 8 * 1024; // engines limit the number of arguments of a function call
  for (let from = 0; from < bytes.length; from += step) text += String.fromCharCode(...bytes.subarray(from, from + step));
  return btoa(text);
}

function bytesOf(value: unknown): Uint8Array | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  // Avoid instanceof, because the value may belong to another window or test environment.
  const type = Object.prototype.toString.call(value);
  if (type === '[object Uint8Array]') return value as Uint8Array;
  return type === '[object ArrayBuffer]' ? new Uint8Array(value as ArrayBuffer) : undefined;
}

/** Returns the type of a value that JSON.stringify would replace with null or `{}`, or omit. */
function lostTypeOf(value: unknown): string | undefined {
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : String(value);
  if (typeof value === 'function' || typeof value === 'symbol') return typeof value;
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined;
  const prototype: unknown = Object.getPrototypeOf(value);
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  // Reject objects whose content JSON would lose, for example a Map, a Promise or a Float32Array.
  return !isPlain && (ArrayBuffer.isView(value) || Object.keys(value).length === 0) ? value.constructor.name : undefined;
}
