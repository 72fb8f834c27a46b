import { getHeapStatistics } from 'node:v8';
import type { ConfigTexts } from '#metadata';
import { ownCommand } from './own-command.ts';

/** Share of memory.max.bytes for V8's heap. Buffers with requests and records are outside the heap. */
const heapShare = 0.5;
/** Share of memory.max.bytes for one of the two semi-spaces with V8's youngest objects. V8 soon uses all of this memory. */
const semiSpaceShare = 1 / 64;
/** With V8's default of 32 MB, a broker needs the same CPU time, but 60 MB more memory under load, and 20 MB more after its start. */
const maxSemiSpaceMegabytes = 8;

/**
 * Returns NODE_OPTIONS for a broker process. With memory.max.bytes, they limit V8's heap. Without this limit, V8 collects garbage too late
 * on a machine with a lot of memory. V8 reads the options only when the process starts.
 * @returns undefined if the user has already set NODE_OPTIONS with a limit
 */
export function heapLimitEnvironment(properties: ConfigTexts): { NODE_OPTIONS: string } | undefined {
  const { NODE_OPTIONS: options = '' } = process.env;
  if (/--max-(old|semi)-space-size/.test(options)) return undefined;
  const memoryBytes = Number(properties.get('memory.max.bytes') ?? -1);
  const megabytes = memoryBytes > 0 ? memoryBytes / 2 ** 20 : Number.POSITIVE_INFINITY;
  const semiSpaceMegabytes = Math.max(1, Math.min(Math.floor(megabytes * semiSpaceShare), maxSemiSpaceMegabytes));
  const heapLimit = memoryBytes > 0 ? [`--max-old-space-size=${Math.floor(megabytes * heapShare)}`] : [];
  return { NODE_OPTIONS: [options, ...heapLimit, `--max-semi-space-size=${semiSpaceMegabytes}`].join(' ').trim() };
}

/**
 * Restarts this command with a V8 heap limit, if the current limit is higher than memory.max.bytes. The process id stays the same. Windows
 * cannot replace a process, so users must set NODE_OPTIONS there.
 */
export function restartWithHeapLimit(properties: ConfigTexts): void {
  if (!(Number(properties.get('memory.max.bytes')) > 0)) return;
  const environment = heapLimitEnvironment(properties);
  if (environment === undefined || process.platform === 'win32' || process.execve === undefined) return;
  if (getHeapStatistics().heap_size_limit <= Number(properties.get('memory.max.bytes'))) return;
  const [command, ...args] = ownCommand();
  process.execve(command, [command, ...args, ...process.argv.slice(2)], { ...process.env, ...environment } as Record<string, string>);
}
