/** Preload this with --import. It kills the broker just before the first journal write that contains $KILL_BEFORE. */
import fs from 'node:fs';

const { writev } = fs;
Reflect.set(fs, 'writev', (...args: Parameters<typeof writev>) => {
  if (Buffer.concat(args[1] as Uint8Array[]).includes(process.env.KILL_BEFORE!)) process.kill(process.pid, 'SIGKILL');
  writev(...args);
});
