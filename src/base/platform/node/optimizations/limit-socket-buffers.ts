import type { Server } from 'node:net';
import { containerMemoryBytes } from '../container-memory.ts';
import { descriptorOf } from './direct-socket.ts';
import { requireKoffi } from './libc.ts';

/** Parameters of Linux's `setsockopt`. */
const [socketLevel, sendBuffer, receiveBuffer] = [1, 7, 8];
/**
 * Socket buffers are limited only in containers with up to this much memory. In a larger container, Linux tunes the buffer sizes
 * automatically, which gives more throughput over long distances.
 */
const maxContainerBytes = 2 ** 30;
/** Size of one socket buffer, as a fraction of the container's memory. Linux doubles the requested size. */
const bufferShare = 1 / 1024;

/**
 * In a small container, limits the kernel's socket buffers for the connections of a listener. cgroup v2 counts these buffers towards the
 * container's memory limit. Without a limit, Linux would buffer up to 32 MB for each producer that the broker slows down. Does nothing on
 * other systems, or without koffi.
 */
export function limitSocketBuffers(server: Server): void {
  const limitBytes = containerMemoryBytes();
  const descriptor = descriptorOf(server);
  if (limitBytes === undefined || limitBytes > maxContainerBytes || descriptor === undefined) return;
  try {
    const setsockopt = requireKoffi()?.load(null).func('setsockopt', 'int', ['int', 'int', 'int', 'void *', 'int']);
    const bytes = Int32Array.of(limitBytes * bufferShare);
    for (const option of [sendBuffer, receiveBuffer]) setsockopt?.(descriptor, socketLevel, option, bytes, bytes.byteLength);
  } catch {
    // Ignore the error, because the C library may lack setsockopt.
  }
}
