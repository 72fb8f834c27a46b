import { spawn } from 'node:child_process';

const maxBusyMs = 3_600_000;

/** Starts a process that keeps one core busy. It ends by itself when this process is gone, and after an hour. */
export function startBusyProcess(): Disposable {
  const loop = `while (process.ppid === ${process.pid} && performance.now() < ${maxBusyMs}) for (let turn = 0; turn < 1e7; turn++);`;
  const child = spawn(process.execPath, ['--eval', loop], { stdio: 'ignore' });
  return { [Symbol.dispose]: () => void child.kill('SIGKILL') };
}
