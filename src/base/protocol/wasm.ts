/**
 * Runs the WebAssembly module of @platformatic/wasm-utils: lz4_flex, snap and CRC-32C. The package's own wrapper has a single instance,
 * which leaks memory with each malformed input. So this file creates the instances itself, and replaces an instance that has leaked too
 * much.
 */
import { readWasmCode } from '#platform/node/wasm-code.ts';

type BlockCodec = 'lz4' | 'snappy';
/**
 * Names of the exported codec functions. Each returns 64 bits: the output's address in the upper half, and its length in the lower half.
 * `lz4_decompress` is left out on purpose, because it can leak earlier output (RUSTSEC-2026-0041).
 */
type CodecName = `${BlockCodec}_compress` | 'snappy_decompress';

interface Instance extends Record<CodecName, (address: number, length: number) => bigint> {
  readonly memory: { readonly buffer: ArrayBuffer };
  alloc(length: number): number;
  dealloc(address: number, length: number): void;
  crc32c(address: number, length: number): number;
}

/** Declare this global here, because Node's type definitions lack it. */
declare const WebAssembly: {
  RuntimeError: new () => Error;
  Module: new (code: Uint8Array) => object;
  Instance: new (module: object) => { readonly exports: Instance };
};

/**
 * Number of malformed inputs after which the WebAssembly instance is replaced. This is not done after every failure, because it takes
 * milliseconds. The instance is replaced earlier if its memory reaches `maxBytesAfterFailure`.
 */
const maxFailures = 64;
const maxBytesAfterFailure = 16 * 1024 * 1024;

let compiled: object | undefined;
let current: Instance | undefined;
let failures = 0;
/**
 * False if creating an instance has failed, for example under `ulimit -v`. There is no retry, because each attempt would block for a
 * second.
 */
let isAvailable = 'WebAssembly' in globalThis;

/** Compresses bytes, which must not be empty, to a raw snappy block or an LZ4 frame. */
export function wasmCompress(codec: BlockCodec, bytes: Uint8Array): Buffer {
  return runCodec(`${codec}_compress`, bytes, (output) => Buffer.from(output));
}

/**
 * Decompresses a raw snappy block into `target`. The caller must check the size of the output first, because the
 * WebAssembly module does not limit it.
 * @returns the size of the output; undefined if the input is malformed, or if this process cannot run WebAssembly
 */
export function wasmDecompressSnappy(block: Uint8Array, target: Buffer): number | undefined {
  if (!isAvailable) return undefined;
  try {
    return runCodec('snappy_decompress', block, (output) => output.copy(target));
  } catch (error) {
    if (current === undefined && (error as Error).name === 'RangeError') isAvailable = false;
    else if (!(error instanceof WebAssembly.RuntimeError)) throw error;
    else if (++failures % maxFailures === 0 || wasmMemoryBytes() > maxBytesAfterFailure) current = undefined;
    return undefined;
  }
}

/** Computes the CRC-32C where the native package is missing. */
export function wasmCrc32c(bytes: Uint8Array): number {
  return withInput(bytes, (instance, address, length) => instance.crc32c(address, length) >>> 0);
}

/** Memory size of the current instance. The memory of an instance never shrinks. */
export function wasmMemoryBytes(): number {
  return current?.memory.buffer.byteLength ?? 0;
}

/**
 * Runs a codec of the WebAssembly module.
 * @param copy called with the output of the codec. The output is valid only during this call
 */
function runCodec<Result>(name: CodecName, input: Uint8Array, copy: (output: Buffer) => Result): Result {
  return withInput(input, (instance, address, length) => {
    const output = instance[name](address, length);
    const [outputAddress, outputLength] = [Number(output >> 32n), Number(BigInt.asUintN(32, output))];
    const result = copy(Buffer.from(instance.memory.buffer, outputAddress, outputLength));
    if (outputLength > 0) instance.dealloc(outputAddress, outputLength);
    return result;
  });
}

function withInput<Result>(input: Uint8Array, run: (instance: Instance, address: number, length: number) => Result): Result {
  compiled ??= new WebAssembly.Module(readWasmCode());
  const instance = (current ??= new WebAssembly.Instance(compiled).exports);
  const { length } = input;
  const address = instance.alloc(length);
  new Uint8Array(instance.memory.buffer).set(input, address);
  const result = run(instance, address, length);
  instance.dealloc(address, length);
  return result;
}
