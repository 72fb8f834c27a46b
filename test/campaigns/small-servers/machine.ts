import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { runSuccessfully } from '../../support/processes.ts';

const maxBusyMs = 3_600_000;

/** Prints the time of the fastest of the calls with which our brokers sync. */
const syncProbe = `
  const file = fs.openSync(process.argv[1], fs.constants.O_CREAT | fs.constants.O_WRONLY | fs.constants.O_DSYNC);
  const byte = Buffer.alloc(1);
  const calls = [
    () => fs.fsyncSync(file),
    () => fs.fdatasyncSync(file),
    () => fs.writevSync(file, [byte], 0),
    () => fs.writevSync(file, [byte, byte], 0),
  ];
  const times = calls.map((call) => {
    const start = performance.now();
    call();
    return performance.now() - start;
  });
  process.stdout.write(String(Math.min(...times)));`;

/**
 * Compiles `slow-syncs.c` into `directory`. It slows the fsyncs of Node.js and of the JVM alike. Needs Linux and `cc`.
 * @returns the environment variables that give a process the slow disk
 * @throws if Node.js bypasses the library, because the campaign would then pass on a fast disk
 */
export async function buildSlowDisk(directory: string, syncMs: number): Promise<Record<string, string>> {
  const [source, library] = [join(import.meta.dirname, 'slow-syncs.c'), join(directory, 'slow-syncs.so')];
  await runSuccessfully('cc', ['-shared', '-fPIC', `-DSYNC_MS=${syncMs}`, '-o', library, source, '-ldl']);
  const env = { LD_PRELOAD: library };
  const fastestMs = Number(await runSuccessfully(process.execPath, ['--eval', syncProbe, join(directory, 'probe')], { env }));
  if (!(fastestMs >= syncMs)) throw new Error(`a sync took ${fastestMs} ms instead of ${syncMs} ms. Add its function to ${source}.`);
  return env;
}

/** Starts a process that keeps one core busy. It ends by itself when this process is gone, and after an hour. */
export function startBusyProcess(): Disposable {
  const loop = `while (process.ppid === ${process.pid} && performance.now() < ${maxBusyMs}) for (let turn = 0; turn < 1e7; turn++);`;
  const child = spawn(process.execPath, ['--eval', loop], { stdio: 'ignore' });
  return { [Symbol.dispose]: () => void child.kill('SIGKILL') };
}
