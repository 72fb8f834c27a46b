import { getHeapStatistics } from 'node:v8';
import type { ConfigTexts } from '#metadata';
import { resolveBrokerMemory } from '#platform';
import { ownCommand } from './own-command.ts';

/** Share of a broker's memory for V8's heap. Buffers with requests and records are outside the heap. */
const heapShare = 0.5;
/**
 * Exception to `heapShare` for brokers with little memory, because compiled code alone can take 70 MB of the heap. The heap may grow to
 * `megabytes`, as long as `restMegabytes` remain outside the heap.
 */
const smallHeap = { megabytes: 112, restMegabytes: 80 };
/** Share of a broker's memory for each of the two semi-spaces of V8's young generation. V8 soon uses all of this memory. */
const semiSpaceShare = 1 / 64;
/**
 * Maximum size of a V8 semi-space. V8's default of 32 MB saves no CPU time, but needs 60 MB more memory under load, and 20 MB more after
 * the broker's start.
 */
const maxSemiSpaceMegabytes = 8;
/**
 * Keep V8's default heap limit, which includes the young generation, if it is at most this share of the broker's memory. Restarting the
 * process with another limit would then only delay the start.
 */
const maxDefaultHeapShare = 2 / 3;

/**
 * Returns NODE_OPTIONS that fit V8's heap into the memory of a broker. Without these options, V8 collects garbage too late, even in a
 * container. V8 reads them only when the process starts. Sizes that the user has set in NODE_OPTIONS are not overridden.
 * @param containerBytes the broker's part of the container's limit
 * @returns undefined if there is nothing to add
 */
export function heapLimitEnvironment(properties: ConfigTexts, containerBytes: number | undefined): { NODE_OPTIONS: string } | undefined {
  const { NODE_OPTIONS: options = '' } = process.env;
  const megabytes = memoryBytesOf(properties, containerBytes) / 2 ** 20;
  const added = Object.entries({
    '--max-old-space-size': Math.floor(Math.max(megabytes * heapShare, Math.min(smallHeap.megabytes, megabytes - smallHeap.restMegabytes))),
    '--max-semi-space-size': Math.max(1, Math.min(Math.floor(megabytes * semiSpaceShare), maxSemiSpaceMegabytes)),
  })
    .filter(([name, size]) => Number.isFinite(size) && !options.replaceAll('_', '-').includes(name))
    .map(([name, size]) => `${name}=${size}`);
  return added.length === 0 ? undefined : { NODE_OPTIONS: [options, ...added].join(' ').trim() };
}

/**
 * Restarts this command with a V8 heap limit, if the current limit is too high for the broker's memory. The process id stays the same.
 * Windows cannot replace a process, so users must set NODE_OPTIONS there.
 */
export function restartWithHeapLimit(properties: ConfigTexts, containerBytes: number | undefined): void {
  if (getHeapStatistics().heap_size_limit <= memoryBytesOf(properties, containerBytes) * maxDefaultHeapShare) return;
  const environment = heapLimitEnvironment(properties, containerBytes);
  if (environment === undefined || process.platform === 'win32' || process.execve === undefined) return;
  const [command, ...args] = ownCommand();
  process.execve(command, [command, ...args, ...process.argv.slice(2)], { ...process.env, ...environment } as Record<string, string>);
}

/**
 * Returns the memory limit of the broker. Returns infinity if neither `memory.max.bytes` nor a container sets a limit, because V8's default
 * heap size already fits the machine.
 */
function memoryBytesOf(properties: ConfigTexts, containerBytes: number | undefined): number {
  return resolveBrokerMemory(Number(properties.get('memory.max.bytes') ?? -1), containerBytes) ?? Number.POSITIVE_INFINITY;
}
