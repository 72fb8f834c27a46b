import { type ChildProcess, spawnSync } from 'node:child_process';
import { constants } from 'node:os';
import { spawn } from 'cross-spawn';
import { clientEnvironment } from '#container';
import { findProgram } from '#platform';
import { CliError } from '../cli-error.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import type { ClusterPlan } from './up-options.ts';

/** Exit codes that shells use for a command that cannot be started. */
const notExecutable = 126;
const commandNotFound = 127;

/** Environment variables with the addresses of the cluster, for clients in any language. */
export function commandEnvironment({ brokers, securityFiles, controlUrl }: ClusterPlan): Record<string, string> {
  const addresses = brokers.map(({ port }) => `localhost:${port}`);
  const url = `${securityFiles === undefined ? 'http' : 'https'}://${addresses[0]}`;
  return {
    ...clientEnvironment({ servers: addresses.join(','), oneServer: addresses[0]!, url }),
    ...(controlUrl !== undefined && { KAFKA_LITE_CONTROL_URL: controlUrl }),
    ...(securityFiles && { KAFKA_LITE_COMMAND_CONFIG: securityFiles.path('clientSettings') }),
  };
}

/** The child process of `up -- COMMAND`. It inherits stdin, stdout and stderr. */
export class ChildCommand {
  readonly #child: ChildProcess;
  /** The exit code, or 128 plus the number of the signal that killed the command. */
  readonly ended: Promise<ExitCode>;

  /** @param words the program and its arguments, not interpreted by a shell. On Windows, the program may be a script such as npm.cmd */
  constructor([program = '', ...args]: readonly string[], environment: Readonly<Record<string, string>>) {
    this.#child = spawn(program, args, { stdio: 'inherit', env: { ...process.env, ...environment } });
    this.ended = new Promise((resolve, reject) => {
      this.#child.on('error', (error: NodeJS.ErrnoException) => {
        if (error.code !== 'ENOENT' && error.code !== 'EACCES') return reject(error);
        reject(new CommandStartError(program, error.code === 'ENOENT' ? 'missing' : 'not executable'));
      });
      this.#child.on('exit', (code, signal) => resolve((signal === null ? code! : 128 + constants.signals[signal]) as ExitCode));
    });
  }

  /** Passes on a signal that `up` has received, unless the terminal has sent it to the command too. */
  forward(signal: 'SIGINT' | 'SIGTERM'): void {
    // On Windows, the command has always received the signal already, because all signals come from the console.
    const hasReceivedIt = process.platform === 'win32' || (signal === 'SIGINT' && process.stdin.isTTY);
    if (!hasReceivedIt) this.kill(signal);
  }

  kill(signal: NodeJS.Signals): void {
    const { pid, exitCode } = this.#child;
    // Kill the whole process tree on Windows. A script runs in cmd.exe there, and killing only cmd.exe would leave the script's programs
    // running.
    if (process.platform === 'win32' && exitCode === null)
      spawnSync(`${process.env['SystemRoot']}\\System32\\taskkill.exe`, ['/pid', String(pid), '/t', '/f'], { stdio: 'ignore' });
    this.#child.kill(signal);
  }
}

/** The command of `up -- COMMAND` could not be started. The exit code is that of a shell: 126 or 127. */
export class CommandStartError extends CliError {
  readonly code: ExitCode;

  constructor(program: string, problem: 'missing' | 'not executable') {
    super(`${program}: ${problem === 'missing' ? 'no such program' : problem}.`, exitCodes.failed);
    this.code = (problem === 'missing' ? commandNotFound : notExecutable) as ExitCode;
  }
}

/** Checks that the program exists, so that `up` does not start a cluster for nothing. @throws CommandStartError */
export function checkCommand([program = '']: readonly string[]): void {
  const { env, platform } = process;
  // Skip the check on Windows, which has different rules for finding a program. There, `spawn` reports a missing program.
  if (platform === 'win32' || env['PATH'] === undefined) return;
  const result = findProgram(program, env['PATH']);
  if (result !== 'found') throw new CommandStartError(program, result);
}
