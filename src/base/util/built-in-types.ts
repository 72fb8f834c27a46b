/**
 * Type checks for built-in types that work across Node's VM contexts. Jest runs each test file in its own context, with its own `Error` and
 * `Date`. In such a context, `instanceof` is false for the values that Node's modules create.
 */

/** Whether a value is an error, including a DOMException such as the reason of an aborted signal. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || ['Error', 'DOMException'].includes(builtInTypeOf(value));
}

/** Whether a value is a Buffer or another Uint8Array. */
export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === 'Uint8Array';
}

/** Returns a name such as 'Date', 'RegExp' or 'Map'. Plain objects and instances of user-defined classes have the type 'Object'. */
export function builtInTypeOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}
