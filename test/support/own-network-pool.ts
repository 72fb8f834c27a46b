import { spawnSync } from 'node:child_process';
import { ForksPoolWorker, type PoolRunnerInitializer } from 'vitest/node';

/** Both ends of the virtual cable stay in the namespace, so nothing outside can reach the address. RFC 5737 reserves it for examples. */
const script = `
  ip link set lo up
  ip link add near type veth peer name far
  ip address add 192.0.2.1/24 dev near
  ip link set near up
  ip link set far up
  OWN_NETWORK=1 exec "$@"`;

/** The arguments of unshare(1) before a command. Without root, a network namespace needs a user namespace. */
const unshareArgs = ['--net', ...(process.getuid?.() === 0 ? [] : ['--map-root-user']), 'sh', '-ec', script, 'sh'];

class OwnNetworkWorker extends ForksPoolWorker {
  override start(): Promise<void> {
    // Vitest has no option for the program that it forks. `fork` reads process.execPath before `start` returns.
    const node = process.execPath;
    this.execArgv = [...unshareArgs, node, ...this.execArgv];
    process.execPath = 'unshare';
    try {
      return super.start();
    } finally {
      process.execPath = node;
    }
  }
}

/**
 * A pool of Vitest whose workers each have their own network namespace. It needs `unshare`, `ip`, and root or user namespaces. Without them,
 * the workers use the machine's network, and `hasOwnNetwork` is false.
 */
export const ownNetworkPool: PoolRunnerInitializer = {
  name: 'own-network',
  createPoolWorker: (options) =>
    spawnSync('unshare', [...unshareArgs, 'true']).status === 0 ? new OwnNetworkWorker(options) : new ForksPoolWorker(options),
};
