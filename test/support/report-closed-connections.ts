/** Preloaded into a broker process. After SIGUSR2, collects the garbage, and prints what remains. */
import { countRetainedConnections } from './closed-connections.ts';

export interface Retained {
  /** Number of closed connections that are still in memory. */
  readonly connections: number;
  /** The heap and the buffers of the main thread, in MiB. */
  readonly megabytes: number;
}

process.on('SIGUSR2', async () => {
  const connections = await countRetainedConnections();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  const retained: Retained = { connections, megabytes: Math.round((heapUsed + arrayBuffers) / 2 ** 20) };
  console.error(JSON.stringify({ retained }));
});
