/** Node's own versions of the globals that Jest's jsdom environment replaces or removes. bundle.ts makes the program use them. */
import vm from 'node:vm';

export const { AbortController, AbortSignal, TextDecoder, TextEncoder, crypto, structuredClone } = vm.runInThisContext(
  'globalThis',
) as typeof globalThis;

// jsdom brings its own classes for bytes, of which a Buffer is no instance. Libraries would then take a Buffer for a plain object.
const RealUint8Array = Object.getPrototypeOf(Buffer.prototype).constructor as Uint8ArrayConstructor;
const RealArrayBuffer = Buffer.alloc(0).buffer.constructor as ArrayBufferConstructor;

export { RealArrayBuffer as ArrayBuffer, RealUint8Array as Uint8Array };
