/** Preloaded into a broker process. After SIGUSR2, prints how many closed connections are still in memory. */
import { countRetainedConnections } from './closed-connections.ts';

process.on('SIGUSR2', async () => console.error(`retained connections: ${await countRetainedConnections()}`));
