/** Node's own versions of the globals that jsdom environments replace or remove. bundle.ts makes the program use them. */
import util from 'node:util';
import vm from 'node:vm';

const outerGlobals = vm.runInThisContext('globalThis') as typeof globalThis;
export const { TextDecoder, TextEncoder, crypto, structuredClone } = outerGlobals;

// Vitest 2 replaces AbortController in the outer context too, and Node's functions reject the signals of jsdom.
const controller = 'jsdom' in outerGlobals ? util.transferableAbortController() : new outerGlobals.AbortController();
export const AbortController = controller.constructor as typeof outerGlobals.AbortController;
export const AbortSignal = controller.signal.constructor as typeof outerGlobals.AbortSignal;

// jsdom brings its own classes for bytes, of which a Buffer is no instance. Libraries would then take a Buffer for a plain object.
const RealUint8Array = Object.getPrototypeOf(Buffer.prototype).constructor as Uint8ArrayConstructor;
const RealArrayBuffer = Buffer.alloc(0).buffer.constructor as ArrayBufferConstructor;

export { RealArrayBuffer as ArrayBuffer, RealUint8Array as Uint8Array };
