/** Reads and writes a TCP socket without Node's streams, which take a tenth of the CPU time of a small request. */
import { once } from 'node:events';
import { writeSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { isNode, type Obstacle, Optimization } from './optimization.ts';

/** Size of one socket read in bytes, the same as Node uses. */
const readBytes = 64 * 1024;
/**
 * Size of the memory block that small reads share. A block stays in memory while any of its reads is still referenced. Node's own buffer
 * pool would keep too much memory alive, because its blocks are larger.
 */
const blockBytes = 8 * 1024;
const maxSharedBytes = blockBytes / 4;

/**
 * Decides whether sockets may be accessed directly, based only on the runtime and the operating system. Node's private fields exist only on
 * an open socket, so the functions below check them for each socket.
 */
const directSockets = new Optimization(() => (isNode && process.platform !== 'win32' ? undefined : 'not for this system'));

let readBuffer: Buffer | undefined;
let block = Buffer.alloc(0);
let usedBytes = 0;

type PrivateSocket = Socket & Record<symbol, unknown> & { readonly _handle?: { useUserBuffer?(buffer: Buffer): void } };

/**
 * Makes the socket pass all further bytes to `onData`, instead of emitting `data` events. This has the effect of the `onread` option of
 * `net.connect`, which Node does not offer for accepted sockets. The change cannot be undone.
 * @returns false if the socket or the runtime does not support direct reads. The socket then keeps emitting `data` events
 */
export function readDirectly(socket: Socket, onData: (bytes: Buffer) => void): boolean {
  const fields = socket as PrivateSocket;
  const symbols = Object.getOwnPropertySymbols(socket);
  const [buffer, callback] = ['kBuffer', 'kBufferCb'].map((name) => symbols.find(({ description }) => description === name));
  // Do not switch to direct reads while the stream has buffered bytes. The buffered bytes would be delivered out of order.
  if (plainDescriptorOf(socket) === undefined || socket.readableLength > 0) return false;
  if (buffer === undefined || callback === undefined || fields._handle?.useUserBuffer === undefined) return false;
  const shared = (readBuffer ??= Buffer.allocUnsafeSlow(readBytes));
  fields[buffer] = shared;
  fields[callback] = (length: number) => {
    onData(copyOf(shared, length));
    // Return false for a paused socket, so that Node stops reading. Pausing alone is not enough, because the stream starts another read
    // after its last `data` event.
    return !socket.isPaused();
  };
  fields._handle.useUserBuffer(shared);
  return true;
}

/**
 * Writes directly to the file descriptor of an idle socket, bypassing Node's stream. Ignores write errors: the stream gets the same error
 * when it sends the remaining bytes, and reports it.
 * @returns the remaining bytes, which the stream must still send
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

/**
 * Returns the file descriptor of a plaintext socket. Returns undefined for a TLS socket, because a write to its descriptor would bypass the
 * encryption.
 */
export function plainDescriptorOf(socket: Socket): number | undefined {
  return socket.connecting || 'encrypted' in socket ? undefined : descriptorOf(socket);
}

/** Returns the file descriptor of a socket, from a private field of Node. Undefined if the optimization is off, or the socket closed. */
export function descriptorOf(socket: (Socket | Server) & { readonly _handle?: { readonly fd?: number } | null }): number | undefined {
  const descriptor = directSockets.isActive ? (socket._handle?.fd ?? -1) : -1;
  return descriptor < 0 ? undefined : descriptor;
}

/**
 * Checks whether this process can use sockets directly, with a test connection on the loopback interface. Returns the reason if it cannot.
 */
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
