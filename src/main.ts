import { enableCompileCache } from 'node:module';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { openCodeDirectory } from '#platform/node/code-directory.ts';

// Keep compiled code between runs, so that the next start is faster.
const codeDirectory = openCodeDirectory('node');
if (codeDirectory !== undefined) enableCompileCache(codeDirectory);

// V8 counts the buffers of requests as growth of the heap, and would collect all garbage after every few megabytes of produced records.
setFlagsFromString('--heap-growing-percent=200');
// With this flag, V8 frees unused buffers when it collects young objects, which takes a tenth of the time. They use more memory until then.
const minHeapLimit = 2 ** 30;
if (getHeapStatistics().heap_size_limit >= minHeapLimit) setFlagsFromString('--external-memory-accounted-in-global-limit');

// If this process was started by a launcher with an IPC channel, and the launcher is killed, this process must end, too.
if (process.env['KAFKA_LITE_LAUNCHED'] !== undefined) {
  delete process.env['KAFKA_LITE_LAUNCHED'];
  process.once('disconnect', () => process.kill(process.pid, 'SIGKILL'));
  process.channel?.unref();
}

const { run } = await import('#cli');
process.exit(await run(process.argv.slice(2)));
