/**
 * A child process of embedded-cluster.ts. Starts a cluster with the given number of brokers (0 starts no cluster), leaves it idle, and
 * prints the measurements to stdout.
 */
const brokers = Number(process.argv[2]);
const idleMs = Number(process.argv[3]);
const entryPoint = process.argv[4]!;

const importStartMs = performance.now();
const { startCluster } = brokers > 0 ? ((await import(entryPoint)) as typeof import('../src/index.ts')) : { startCluster: undefined };
const importEndMs = performance.now();
const firstCluster = await startCluster?.({ brokers });
const firstClusterReadyMs = performance.now();
// Also measure the start of a second cluster, because a test process often starts one cluster per test file.
const secondCluster = await startCluster?.({ brokers });
const secondClusterReadyMs = performance.now();
await secondCluster?.close();
const resetStartMs = performance.now();
await firstCluster?.reset();
const resetEndMs = performance.now();
await new Promise((resolve) => setTimeout(resolve, idleMs));
const cpuBefore = process.cpuUsage();
await new Promise((resolve) => setTimeout(resolve, idleMs));
const cpu = process.cpuUsage(cpuBefore);
console.log(
  JSON.stringify({
    importMs: importEndMs - importStartMs,
    startMs: firstClusterReadyMs - importEndMs,
    startAgainMs: secondClusterReadyMs - firstClusterReadyMs,
    resetMs: resetEndMs - resetStartMs,
    residentMb: process.memoryUsage.rss() / 1e6,
    idleCpuPercent: ((cpu.user + cpu.system) / 1000 / idleMs) * 100,
  }),
);
await firstCluster?.close();
