/**
 * Runs the WebAssembly module of @platformatic/wasm-utils: lz4_flex, snap and CRC-32C. The package's own wrapper has a single instance, which
 * loses memory with each malformed input. So this file creates the instances, and replaces one that has failed.
 */
import { readWasmCode } from '#platform/node/wasm-code.ts';

/** A codec returns the address of its output in the upper 32 bits, and the length in the lower ones. */
type CodecName = `${'lz4' | 'snappy'}_${'compress' | 'decompress'}`;

interface Instance extends Record<CodecName, (address: number, length: number) => bigint> {
  readonly memory: { readonly buffer: ArrayBuffer };
  alloc(length: number): number;
  dealloc(address: number, length: number): void;
  crc32c(address: number, length: number): number;
}

/** Node's types lack this global. */
declare const WebAssembly: {
  Module: new (code: Uint8Array) => object;
  Instance: new (module: object) => { readonly exports: Instance };
  RuntimeError: new () => Error;
};

let compiled: object | undefined;
let idle: Instance | undefined;

/**
 * Runs a codec on the joined parts, which must not be empty. The caller must bound the output first, because the memory never shrinks.
 * @param copy gets the output, which is valid only during the call
 * @returns undefined if the input is malformed
 */
export function runCodec<Result>(name: CodecName, parts: readonly Uint8Array[], copy: (output: Buffer) => Result): Result | undefined {
  try {
    return withInput(parts, (instance, address, length) => {
      const output = instance[name](address, length);
      const [outputAddress, outputLength] = [Number(output >> 32n), Number(BigInt.asUintN(32, output))];
      const result = copy(Buffer.from(instance.memory.buffer, outputAddress, outputLength));
      if (outputLength > 0) instance.dealloc(outputAddress, outputLength);
      return result;
    });
  } catch (error) {
    if (error instanceof WebAssembly.RuntimeError) return undefined;
    throw error;
  }
}

/** Computes the CRC-32C where the native package is missing. */
export function wasmCrc32c(bytes: Uint8Array): number {
  return withInput([bytes], (instance, address, length) => instance.crc32c(address, length) >>> 0);
}

/** Keeps the instance only if `run` returns. */
function withInput<Result>(parts: readonly Uint8Array[], run: (instance: Instance, address: number, length: number) => Result): Result {
  compiled ??= new WebAssembly.Module(readWasmCode());
  const instance = idle ?? new WebAssembly.Instance(compiled).exports;
  idle = undefined;
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const address = instance.alloc(length);
  const memory = new Uint8Array(instance.memory.buffer);
  let at = address;
  for (const part of parts) {
    memory.set(part, at);
    at += part.length;
  }
  const result = run(instance, address, length);
  instance.dealloc(address, length);
  idle = instance;
  return result;
}
