import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

/** Returns the WebAssembly code of @platformatic/wasm-utils. The bundle contains the code instead of reading it. */
export function readWasmCode(): Buffer {
  return readFileSync(join(createRequire(import.meta.url).resolve('@platformatic/wasm-utils'), '..', 'native.wasm'));
}
