import { getHeapStatistics } from 'node:v8';
import type { ConfigTexts } from '#metadata';
import { resolveBrokerMemory } from '#platform';
import { ownCommand } from './own-command.ts';

/** Share of a broker's memory for V8's heap. Buffers with requests and records are outside the heap. */
const heapShare = 0.5;
/**
 * A small broker gets more than `heapShare` for its heap, as far as the rest of its memory allows. Compiled code alone can take 70 MB of
 * the heap.
 */
const smallHeap = { megabytes: 112, restMegabytes: 80 };
/** Share of a broker's memory for one of the two semi-spaces with V8's youngest objects. V8 soon uses all of this memory. */
const semiSpaceShare = 1 / 64;
/** With V8's default of 32 MB, a broker needs the same CPU time, but 60 MB more memory under load, and 20 MB more after its start. */
const maxSemiSpaceMegabytes = 8;
/**
 * Keep V8's default heap limit, which includes the young objects, if it is at most this share of the broker's memory. A restart would only
 * delay the start.
 */
const maxDefaultHeapShare = 2 / 3;

/**
 * Returns NODE_OPTIONS that fit V8's heap into the memory of a broker. Without them, V8 collects garbage too late, even in a container. V8
 * reads the options only when the process starts. Each size that the user has set in NODE_OPTIONS stays.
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

/** Infinite if only the machine limits the broker, because V8's default fits the machine. */
function memoryBytesOf(properties: ConfigTexts, containerBytes: number | undefined): number {
  return resolveBrokerMemory(Number(properties.get('memory.max.bytes') ?? -1), containerBytes) ?? Number.POSITIVE_INFINITY;
}
