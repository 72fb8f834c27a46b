/**
 * Converts the body of a request to JSON. Bytes become `{"base64":"..."}`. A bigint in the value of a record becomes a number with all its
 * digits, so a record that was read can be written again unchanged. Other bigints become strings, as the API expects.
 * @param hasRecords whether the body is a record or a list of records
 * @throws TypeError if JSON would lose a value
 */
export function toJson(body: unknown, hasRecords = false): string {
  const records = new Set<unknown>(hasRecords ? [body].flat() : []);
  /** The objects and arrays inside the values of records. */
  const valueParts = new Set<unknown>();
  /** Marks digits that must lose their quotes; older engines lack `JSON.rawJSON`. It is random, so that no string contains it. */
  let marker: string | undefined;
  const json = JSON.stringify(body, function (this: Readonly<Record<string, unknown>>, name: string, value: unknown) {
    // `value` is the result of toJSON, which a Buffer has, too.
    const bytes = bytesOf(this[name]);
    if (bytes !== undefined) return { base64: toBase64(bytes) };
    const isInValue = valueParts.has(this) || (name === 'value' && records.has(this));
    if (typeof value === 'bigint')
      return isInValue ? `${(marker ??= crypto.getRandomValues(new Uint32Array(4)).join('_'))}:${value}` : String(value);
    const lostType = lostTypeOf(value);
    if (lostType !== undefined) throw new TypeError(`JSON cannot express the value of "${name}", which is of type ${lostType}`);
    if (isInValue && typeof value === 'object') valueParts.add(value);
    return value;
  });
  return marker === undefined ? json : json.replaceAll(new RegExp(`"${marker}:(-?\\d+)"`, 'g'), '$1');
}

export function toBase64(bytes: Uint8Array): string {
  let text = '';
  const step = 8 * 1024; // engines limit the number of arguments of a function call
  for (let from = 0; from < bytes.length; from += step) text += String.fromCharCode(...bytes.subarray(from, from + step));
  return btoa(text);
}

function bytesOf(value: unknown): Uint8Array | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  // Not instanceof, because the value may belong to another window or test environment.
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
  // For example a Map, a Promise or a Float32Array.
  return !isPlain && (ArrayBuffer.isView(value) || Object.keys(value).length === 0) ? value.constructor.name : undefined;
}
