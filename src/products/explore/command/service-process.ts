import { type ChildProcess, spawnSync } from 'node:child_process';
import { createInterface } from 'node:readline';
import { spawn } from 'cross-spawn';
import { type Clock, waitUpTo } from '#platform';
import { escapeControlCharacters } from '#util';
import type { Service } from '../api.ts';

const keptCharacters = 4_000;
const isWindows = process.platform === 'win32';

export interface ProcessOptions {
  readonly clock: Clock;
  readonly environment: Readonly<Record<string, string>>;
  /** The time from SIGTERM to SIGKILL. */
  readonly graceMs: number;
  /** True to run the first word as a command of the shell. */
  readonly usesShell?: boolean;
  onLine(line: string, stream: 'stdout' | 'stderr'): void;
}

/**
 * One run of the service's command. It has its own process group, so that a signal also reaches a program that a script or a build tool has
 * started.
 */
export class ServiceProcess implements Service {
  readonly exited: Promise<string>;
  hasIgnoredSigterm = false;
  readonly #child: ChildProcess;
  readonly #options: ProcessOptions;
  #output = '';
  #hasEnded = false;

  constructor([program = '', ...args]: readonly string[], options: ProcessOptions) {
    this.#options = options;
    this.#child = spawn(program, args, {
      // Add a fourth pipe to detect when all processes have ended. A script passes this pipe on to its child processes even if it redirects
      // their output.
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
      detached: !isWindows,
      shell: options.usesShell === true,
      env: { ...process.env, ...options.environment },
    });
    for (const stream of ['stdout', 'stderr'] as const)
      createInterface({ input: this.#child[stream]! }).on('line', (line) => {
        this.#output = `${this.#output}${line}\n`.slice(-keptCharacters);
        options.onLine(line, stream);
      });
    // Wait until all processes that hold the output pipes have ended. Then kill the rest of the process group, so that no process survives
    // into the next run.
    this.exited = new Promise<string>((resolve) => {
      this.#child.on('error', ({ message }) => resolve(message));
      this.#child.on('close', (code, signal) => resolve(signal === null ? `it exits with code ${code}` : `it ends with ${signal}`));
    }).finally(() => {
      if (!isWindows) this.#signal('SIGKILL');
      this.#hasEnded = true;
    });
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  get exitCode(): number | null {
    return this.#child.exitCode;
  }

  /** The last lines that the service has printed. */
  tail(count: number): string[] {
    return this.#output
      .split('\n')
      .filter((line) => line.trim() !== '')
      .slice(-count)
      .map((line) => escapeControlCharacters(line.replaceAll('\t', '  ')));
  }

  async stop(): Promise<void> {
    this.#signal('SIGTERM');
    await waitUpTo(this.#options.clock, this.#options.graceMs, this.exited);
    this.hasIgnoredSigterm = !this.#hasEnded;
    await this.kill();
  }

  async kill(): Promise<void> {
    this.#signal('SIGKILL');
    // Close the pipes, because a child process that has left the process group may keep them open.
    for (const stream of this.#child.stdio) stream?.destroy();
    await this.exited;
  }

  #signal(signal: NodeJS.Signals): void {
    const { pid } = this.#child;
    if (this.#hasEnded || pid === undefined) return;
    try {
      // Kill the process tree on Windows, which has no signal for a clean shutdown.
      if (isWindows)
        spawnSync(`${process.env['SystemRoot']}\\System32\\taskkill.exe`, ['/pid', String(pid), '/t', '/f'], { stdio: 'ignore' });
      else process.kill(-pid, signal);
    } catch {
      // Ignore the error: the process group has just ended.
    }
  }
}
