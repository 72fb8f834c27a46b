/** Reads and writes a TCP socket without Node's streams, which take a tenth of the CPU time of a small request. */
import { once } from 'node:events';
import { writeSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { isNode, type Obstacle, Optimization } from './optimization.ts';

/** The size of Node's own reads. */
const readBytes = 64 * 1024;
/**
 * Small reads share a block, which stays in memory as long as any of these reads is referenced. The blocks of Node's own pool are too large
 * for that.
 */
const blockBytes = 8 * 1024;
const maxSharedBytes = blockBytes / 4;

/** The functions below probe each socket, because the private fields exist only on an open one. */
const directSockets = new Optimization(() => (isNode && process.platform !== 'win32' ? undefined : 'not for this system'));

let readBuffer: Buffer | undefined;
let block = Buffer.alloc(0);
let usedBytes = 0;

type PrivateSocket = Socket & Record<symbol, unknown> & { readonly _handle?: { useUserBuffer?(buffer: Buffer): void } };

/**
 * Passes the next bytes to `onData` instead of the event `data`. This is the option `onread` of `net.connect`, which accepted sockets lack.
 * It cannot be undone.
 * @returns false if the socket or the runtime does not support it. The event `data` then continues
 */
export function readDirectly(socket: Socket, onData: (bytes: Buffer) => void): boolean {
  const fields = socket as PrivateSocket;
  const symbols = Object.getOwnPropertySymbols(socket);
  const [buffer, callback] = ['kBuffer', 'kBufferCb'].map((name) => symbols.find(({ description }) => description === name));
  // Do not switch while the stream has buffered bytes, because they would be delivered after later bytes.
  if (plainDescriptorOf(socket) === undefined || socket.readableLength > 0) return false;
  if (buffer === undefined || callback === undefined || fields._handle?.useUserBuffer === undefined) return false;
  const shared = (readBuffer ??= Buffer.allocUnsafeSlow(readBytes));
  fields[buffer] = shared;
  fields[callback] = (length: number) => {
    onData(copyOf(shared, length));
    // Returning false stops the reading. This is needed because the stream starts to read once more after its last `data` event, even if it
    // was paused.
    return !socket.isPaused();
  };
  fields._handle.useUserBuffer(shared);
  return true;
}

/**
 * Writes directly to the descriptor of an idle socket. Ignores errors, because the stream then gets the same error and reports it.
 * @returns the bytes that the stream must still send
 */
export function writeDirectly(socket: Socket, bytes: Uint8Array): Uint8Array[] | undefined {
  const descriptor = socket.writableLength > 0 ? undefined : plainDescriptorOf(socket);
  try {
    const written = descriptor === undefined ? 0 : writeSync(descriptor, bytes);
    return written === bytes.length ? undefined : [bytes.subarray(written)];
  } catch {
    return [bytes];
  }
}

/** Returns no descriptor for TLS, because a write to it would bypass the encryption. */
export function plainDescriptorOf(socket: Socket): number | undefined {
  return socket.connecting || 'encrypted' in socket ? undefined : descriptorOf(socket);
}

/** Returns the file descriptor of a socket, from a private field of Node. Undefined if the optimization is off, or the socket closed. */
export function descriptorOf(socket: (Socket | Server) & { readonly _handle?: { readonly fd?: number } | null }): number | undefined {
  const descriptor = directSockets.isActive ? (socket._handle?.fd ?? -1) : -1;
  return descriptor < 0 ? undefined : descriptor;
}

/** Returns the reason why this process cannot use sockets directly. Tries it with a connection on the loopback interface. */
export async function checkDirectSockets(): Promise<Obstacle | undefined> {
  if (!directSockets.isActive) return directSockets.obstacle;
  const server = createServer((accepted) => accepted.destroy());
  let socket: Socket | undefined;
  try {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
    await once(socket, 'connect');
    return readDirectly(socket, () => {}) ? undefined : 'probe failed';
  } catch {
    return 'probe failed';
  } finally {
    socket?.destroy();
    server.close();
  }
}

function copyOf(source: Buffer, length: number): Buffer {
  if (length > maxSharedBytes) {
    const copy = Buffer.allocUnsafeSlow(length);
    source.copy(copy, 0, 0, length);
    return copy;
  }
  if (usedBytes + length > block.length) [block, usedBytes] = [Buffer.allocUnsafeSlow(blockBytes), 0];
  source.copy(block, usedBytes, 0, length);
  usedBytes += length;
  return block.subarray(usedBytes - length, usedBytes);
}
