/** Finds connections that a broker keeps in memory after they have closed. Importing this module starts to watch the whole process. */
import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Each of the broker's objects for a connection refers to its TCP socket. So if the socket is gone, all of them are. */
const sockets = new Set<WeakRef<Socket>>();
const collected = new FinalizationRegistry<WeakRef<Socket>>((reference) => sockets.delete(reference));
subscribe('net.server.socket', (message) => {
  const { socket } = message as { socket: Socket };
  const reference = new WeakRef(socket);
  sockets.add(reference);
  collected.register(socket, reference);
});

/** Counts the accepted connections that are closed, but still in memory. Gives the garbage collector up to `forMs` to free them. */
export async function countRetainedConnections(forMs = 5_000): Promise<number> {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  // Collect several times, because Node frees native objects only after their JavaScript objects are gone.
  for (const end = performance.now() + forMs; ;) {
    await sleep(20);
    collect();
    const count = [...sockets].filter((socket) => socket.deref()?.destroyed).length;
    if (count === 0 || performance.now() > end) return count;
  }
}
