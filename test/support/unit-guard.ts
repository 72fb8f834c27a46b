import childProcess from 'node:child_process';
import { syncBuiltinESMExports } from 'node:module';
import { Server, Socket } from 'node:net';

const rejected: Error[] = [];

/** Makes each attempt of this process to listen, to connect or to start a program throw an error. Worker threads are not covered. */
export function rejectSocketsAndProcesses(): void {
  Object.assign(Server.prototype, { listen: rejecting('listen on a socket') });
  Object.assign(Socket.prototype, { connect: rejecting('open a connection') });
  // spawn, fork, exec and execFile all call this method.
  const spawn = rejecting('start a process');
  Object.assign(childProcess.ChildProcess.prototype, { spawn });
  Object.assign(childProcess, { spawnSync: spawn, execSync: spawn, execFileSync: spawn });
  syncBuiltinESMExports();
}

/** Throws the first rejection since the last call again, because the code under test may have caught it. */
export function rethrowRejection(): void {
  const [first] = rejected.splice(0);
  if (first !== undefined) throw first;
}

function rejecting(action: string): () => never {
  return () => {
    const error = new Error(
      `A test of \`npm test\` must not ${action}. Use the simulated platform, or name the file *.integration.test.ts.`,
    );
    rejected.push(error);
    throw error;
  };
}
