import module from 'node:module';
import { openCodeDirectory } from '#platform/node/optimizations/code-directory.ts';
import { setHeapFlags } from '#platform/node/optimizations/heap-flags.ts';

// Keep compiled code between runs, so that the next start is faster. Deno lacks this function.
const codeDirectory = openCodeDirectory('node');
if (codeDirectory !== undefined) module.enableCompileCache?.(codeDirectory);

setHeapFlags();

// Exit when the launcher that started this process is killed. The launcher's IPC channel then disconnects.
if (process.env['KAFKA_LITE_LAUNCHED'] !== undefined) {
  delete process.env['KAFKA_LITE_LAUNCHED'];
  process.once('disconnect', () => process.kill(process.pid, 'SIGKILL'));
  process.channel?.unref();
}

// Use no top-level await, because the single executable is a CommonJS script. A command that never returns must still fail if the event
// loop runs empty, so preset Node's exit code for an unsettled await.
process.exitCode = 13;
void import('#cli').then(async ({ run }) => process.exit(await run(process.argv.slice(2))));
