import type { Socket } from 'node:net';

/** Connections whose client currently sends an endless body. */
const connections = new WeakSet<Socket>();

/** Disables the timeout for receiving the whole request, because its body may be endless. Call {@link endStreamedBody} after the body. */
export function startStreamedBody(socket: Socket): void {
  connections.add(socket);
}

export function endStreamedBody(socket: Socket): void {
  connections.delete(socket);
}

export function hasStreamedBody(socket: Socket): boolean {
  return connections.has(socket);
}
