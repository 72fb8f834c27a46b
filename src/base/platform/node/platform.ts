import { totalmem } from 'node:os';
import { type Logger, silentLogger } from '../log.ts';
import type { Platform } from '../platform.ts';
import { NodeClock } from './clock.ts';
import { containerMemoryBytes } from './container-memory.ts';
import { NodeDisk } from './disk.ts';
import { NodeNetwork } from './network.ts';
import { SystemRandom } from './random.ts';

/** Creates the production platform with the host's clock, disk and network. Without `log`, nothing is logged. See {@link pinoLogger}. */
export function nodePlatform(options: { log?: Logger } = {}): Platform {
  const log = options.log ?? silentLogger;
  return {
    clock: new NodeClock(),
    random: new SystemRandom(),
    disk: new NodeDisk(),
    network: new NodeNetwork({ log }),
    log,
    memoryBytes: containerMemoryBytes() ?? totalmem(),
  };
}
