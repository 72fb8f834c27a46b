/**
 * The simulated implementation of the platform: hosts with clocks and disks, a network, and a bucket. One seed decides every event.
 * The simulator and tests import it as `#simulated`. The package does not contain it.
 */

export { HostClock, SimulatedClock } from './clock.ts';
export { SimulatedDisk } from './disk.ts';
export type { DiskOperation, FaultScope } from './disk-faults.ts';
export type { CrashMode } from './disk-image.ts';
export { type DiskPersonalityName, diskPersonalityNames } from './disk-personality.ts';
export { EventScheduler, type RunOptions, type RunOutcome } from './event-scheduler.ts';
export { SimulatedFileSystem } from './file-system.ts';
export type { LinkConditions } from './link.ts';
export { SimulatedNetwork } from './network.ts';
export { SimulatedNode } from './node.ts';
export { SimulatedObjectServer } from './object-server.ts';
export { MemoryObjectStore } from './object-store.ts';
export { type DiskDelay, SharedDiskState, type SimulatedDiskOptions } from './shared-disk-state.ts';
export { SimulatedWorld, type SimulatedWorldOptions, simulatedPlatform } from './world.ts';
