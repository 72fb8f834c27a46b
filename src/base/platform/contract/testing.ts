import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DiskPersonalityName } from '#simulated';
import { SimulatedWorld } from '#simulated';
import { ClusterClock, EmbeddedProcess, LocalNetwork, memoryDisk, NodeDisk, nodePlatform, type Platform, sleep } from '../index.ts';
import { OpenFiles } from '../node/open-files.ts';

/** A platform implementation, such as Node or the simulator. The tests in this folder run on every implementation. */
export interface PlatformUnderTest {
  name: string;
  /** Whether open files keep their content after a deletion. Default: true */
  keepsDeletedFiles?: boolean;
  /** Creates a new platform and runs the body of a test on it. */
  run(body: (context: TestContext) => Promise<void>): Promise<void>;
}

export interface TestContext {
  platform: Platform;
  /** An empty directory on the platform's disk. */
  directory: string;
  /** Host name or address under which the platform can connect to its own listeners. */
  host: string;
  /** Resolves when `condition` returns true. Rejects after 10 s. */
  until(condition: () => boolean): Promise<void>;
}

/** All platform implementations. Each test in this folder runs on each of them. */
export const platformsUnderTest: PlatformUnderTest[] = [
  { name: 'Node', run: runOnNode },
  { name: 'simulated', run: (body) => runSimulated(body, 'linux') },
  { name: 'embedded process', run: (body) => runEmbedded(body, nodePlatform()) },
  { name: 'embedded cluster', run: runInCluster },
];

export const disksUnderTest: PlatformUnderTest[] = [
  ...platformsUnderTest,
  { name: 'simulated Windows', keepsDeletedFiles: false, run: (body) => runSimulated(body, 'windows') },
  { name: 'simulated macOS', run: (body) => runSimulated(body, 'macos') },
  { name: 'in memory', run: runInMemory },
  { name: 'Node with one file descriptor', run: runWithOneDescriptor },
];

async function runWithOneDescriptor(body: (context: TestContext) => Promise<void>): Promise<void> {
  await runOnNode(body, { ...nodePlatform(), disk: new NodeDisk({ openFiles: new OpenFiles(1) }) });
}

async function runOnNode(body: (context: TestContext) => Promise<void>, platform = nodePlatform()): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'platform-contract-'));
  try {
    await body({ platform, directory, host: '127.0.0.1', until: (condition) => waitUntil(platform, condition) });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function runSimulated(body: (context: TestContext) => Promise<void>, personality: DiskPersonalityName): Promise<void> {
  const world = new SimulatedWorld({ seed: 'contract', disk: { personality } });
  const { platform } = world.node('host');
  platform.disk.makeDirectory('/data');
  await world.finish(body({ platform, directory: '/data', host: 'host', until: (condition) => waitUntil(platform, condition) }));
}

async function runInMemory(body: (context: TestContext) => Promise<void>): Promise<void> {
  const platform = { ...nodePlatform(), disk: memoryDisk() };
  platform.disk.makeDirectory('/data');
  await body({ platform, directory: '/data', host: '127.0.0.1', until: (condition) => waitUntil(platform, condition) });
}

/** Runs a test on a platform with in-memory connections, like those between the brokers of an embedded cluster. */
async function runInCluster(body: (context: TestContext) => Promise<void>): Promise<void> {
  const real = nodePlatform();
  await runEmbedded(body, { ...real, network: new LocalNetwork(real.network) });
}

async function runEmbedded(body: (context: TestContext) => Promise<void>, real: Platform): Promise<void> {
  const disk = memoryDisk();
  disk.makeDirectory('/data');
  const process = new EmbeddedProcess({ ...real, clock: new ClusterClock(real.clock), disk });
  const { platform } = process;
  try {
    await body({ platform, directory: '/data', host: '127.0.0.1', until: (condition) => waitUntil(platform, condition) });
  } finally {
    await process.kill();
  }
}

async function waitUntil(platform: Platform, condition: () => boolean): Promise<void> {
  const deadline = platform.clock.monotonic() + 10_000;
  while (!condition()) {
    if (platform.clock.monotonic() > deadline) throw new Error(`the awaited condition is still false after 10 s: ${condition}`);
    await sleep(platform.clock, 2);
  }
}
