import { createRequire } from 'node:module';
import { Optimization } from '#platform/node/optimizations/optimization.ts';
import { wasmCrc32c } from './wasm.ts';

type ChecksumFunction = (bytes: Uint8Array) => number;

/** Minimum input size for native code. For smaller inputs, plain JavaScript is faster than a call of native code. */
const nativeMinBytes = 512;
/** Native code is loaded only for an input of at least this size. For a smaller input, loading takes longer than computing the checksum. */
const loadMinBytes = 16 * 1024;

/** Lookup tables to process eight bytes per step. Table k advances a checksum over k additional zero bytes. */
const lookupTables = createLookupTables();

/** The native or WebAssembly implementation. It is loaded on first use, so that commands that compute no large checksums start faster. */
let nativeChecksum: ChecksumFunction | undefined;

/**
 * Computes the CRC-32C (Castagnoli) of `bytes[from..to)` as an unsigned number. Record batches use this checksum. Large inputs are
 * processed by an optional native package, or by WebAssembly if the package is not installed.
 */
export function crc32c(bytes: Uint8Array, from = 0, to = bytes.length): number {
  if (to - from < (nativeChecksum === undefined ? loadMinBytes : nativeMinBytes)) return portableCrc32c(bytes, from, to);
  return loadCrc32c()(from === 0 && to === bytes.length ? bytes : bytes.subarray(from, to));
}

export const nativeCrc32c = new Optimization(() => (loadNativeCrc32c() === undefined ? 'optional package not loaded' : undefined));

/**
 * Loads the CRC-32C function for large inputs. Loading takes 10 to 20 ms, so a broker calls this soon after its start, to avoid delaying
 * the first large batch.
 */
export function loadCrc32c(): ChecksumFunction {
  nativeChecksum ??= nativeCrc32c.isActive ? loadNativeCrc32c()! : wasmCrc32c;
  return nativeChecksum;
}

/** Computes the CRC-32C in plain JavaScript, eight bytes per step. */
export function portableCrc32c(bytes: Uint8Array, from = 0, to = bytes.length): number {
  let crc = -1;
  let at = from;
  for (const end = to - 7; at < end; at += 8) {
    const low = crc ^ (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24));
    crc =
      lookupTables[0x700 | (low & 0xff)]! ^
      lookupTables[0x600 | ((low >>> 8) & 0xff)]! ^
      lookupTables[0x500 | ((low >>> 16) & 0xff)]! ^
      lookupTables[0x400 | (low >>> 24)]! ^
      lookupTables[0x300 | bytes[at + 4]!]! ^
      lookupTables[0x200 | bytes[at + 5]!]! ^
      lookupTables[0x100 | bytes[at + 6]!]! ^
      lookupTables[bytes[at + 7]!]!;
  }
  for (; at < to; at++) crc = (crc >>> 8) ^ lookupTables[(crc ^ bytes[at]!) & 0xff]!;
  return ~crc >>> 0;
}

/** Returns the CRC-32C function of the optional native package; undefined if the package is not installed for this platform. */
export function loadNativeCrc32c(): ChecksumFunction | undefined {
  try {
    return (createRequire(import.meta.url)('@node-rs/crc32') as { crc32c: ChecksumFunction }).crc32c;
  } catch {
    return undefined;
  }
}

function createLookupTables(): Int32Array {
  const polynomial = 0x82f63b78; // the Castagnoli polynomial with its bits reversed
  const tables = new Int32Array(8 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ polynomial : crc >>> 1;
    tables[byte] = crc;
  }
  for (let entry = 256; entry < tables.length; entry++) {
    const previous = tables[entry - 256]!;
    tables[entry] = (previous >>> 8) ^ tables[previous & 0xff]!;
  }
  return tables;
}
