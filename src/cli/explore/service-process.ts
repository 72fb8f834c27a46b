import { type ChildProcess, spawnSync } from 'node:child_process';
import { spawn } from 'cross-spawn';
import type { Service } from '#embed';
import { type Clock, escapeControlCharacters, sleep } from '#platform';
import { printNotices } from '../print.ts';

const keptCharacters = 4_000;
const pollMs = 10;
const isWindows = process.platform === 'win32';

/** One start of the command. It has its own process group, so that a signal also reaches a program behind a script or a build tool. */
export class ServiceProcess implements Service {
  readonly exited: Promise<string>;
  readonly #child: ChildProcess;
  readonly #clock: Clock;
  #output = '';
  #hasEnded = false;

  constructor([program = '', ...args]: readonly string[], environment: Readonly<Record<string, string>>, clock: Clock, isVerbose: boolean) {
    this.#clock = clock;
    this.#child = spawn(program, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: !isWindows,
      env: { ...process.env, ...environment },
    });
    for (const stream of [this.#child.stdout!, this.#child.stderr!])
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.#output = (this.#output + text).slice(-keptCharacters);
        if (isVerbose) printNotices(text);
      });
    // The pipes close when the last process of the service has ended.
    this.exited = new Promise<string>((resolve) => {
      this.#child.on('error', ({ message }) => resolve(message));
      this.#child.on('close', (code, signal) => resolve(signal === null ? `it exits with code ${code}` : `it ends with ${signal}`));
    }).finally(() => (this.#hasEnded = true));
  }

  /** The last lines that the service has printed. */
  tail(count: number): string[] {
    return this.#output
      .split('\n')
      .filter((line) => line.trim() !== '')
      .slice(-count)
      .map((line) => escapeControlCharacters(line.replaceAll('\t', '  ')));
  }

  stop(): Promise<void> {
    return this.#end('SIGTERM');
  }

  kill(): Promise<void> {
    return this.#end('SIGKILL');
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    const { pid } = this.#child;
    if (this.#hasEnded || pid === undefined) return;
    try {
      // Windows has no clean signal.
      if (isWindows)
        spawnSync(`${process.env['SystemRoot']}\\System32\\taskkill.exe`, ['/pid', String(pid), '/t', '/f'], { stdio: 'ignore' });
      else process.kill(-pid, signal);
    } catch {
      // The group has just ended.
    }
    // A process that has left the group may keep the pipes open.
    if (signal === 'SIGKILL') for (const stream of [this.#child.stdout!, this.#child.stderr!]) stream.destroy();
    while (!this.#hasEnded) await sleep(this.#clock, pollMs);
  }
}
