/** Node's own versions of the globals that Jest's jsdom environment replaces or removes. bundle.ts makes the program use them. */
import vm from 'node:vm';

export const { AbortController, AbortSignal, TextDecoder, TextEncoder, crypto, structuredClone } = vm.runInThisContext(
  'globalThis',
) as typeof globalThis;
