/** Loaded into a broker with --import. Kills the broker before it writes the text in KILL_BEFORE to its journal. */
import fs from 'node:fs';

const { writev } = fs;
Reflect.set(fs, 'writev', (...args: Parameters<typeof writev>) => {
  if (Buffer.concat(args[1] as Uint8Array[]).includes(process.env.KILL_BEFORE!)) process.kill(process.pid, 'SIGKILL');
  writev(...args);
});
