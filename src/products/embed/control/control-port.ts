/** The control port: HTTP for the operations of a test cluster. It belongs to no broker, so no fault affects it. */
import type { Socket } from 'node:net';
import { formatAddress, type Network } from '#platform';
import type { KafkaCluster } from '../kafka-cluster.ts';
import type { ControlAccess } from './control-routes.ts';

/** Further connections are closed at once. */
const maxConnections = 256;

export interface ControlPortOptions extends ControlAccess {
  readonly hosts: readonly string[];
  /** 0 for any free port. */
  readonly port: number;
  /** The host in the URL. */
  readonly shownHost: string;
}

export interface ControlPort {
  readonly url: string;
  close(): Promise<void>;
}

/**
 * Listens on the control port. Loads the server at the first connection, so that a cluster starts no slower.
 * @param cluster returns the cluster when it is ready. Called at most once
 * @throws NetworkError EADDRINUSE, EACCES
 */
export async function openControlPort(
  network: Network,
  options: ControlPortOptions,
  cluster: () => Promise<KafkaCluster>,
): Promise<ControlPort> {
  const sockets = new Set<Socket>();
  let loading: Promise<(socket: Socket) => void> | undefined;
  const listener = await network.listen(options, (connection) => {
    const socket = sockets.size < maxConnections ? connection.detach(Buffer.alloc(0)) : undefined;
    if (socket === undefined) return connection.destroy();
    sockets.add(socket.on('error', () => {}).once('close', () => sockets.delete(socket)));
    loading ??= import('./control-routes.ts').then(async ({ serveOperations }) => serveOperations(await cluster(), options));
    loading.then(
      (serve) => socket.destroyed || serve(socket),
      () => socket.destroy(),
    );
  });
  return {
    url: `${options.tls ? 'https' : 'http'}://${formatAddress({ host: options.shownHost, port: listener.port })}`,
    close() {
      for (const socket of sockets) socket.destroy();
      return listener.close();
    },
  };
}
