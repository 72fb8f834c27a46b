import { type ChildProcess, spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/** The file that Node runs to start this program: a bundle during a test run (packaging/test-program.ts), otherwise the sources. */
export const mainFile = process.env['TEST_PROGRAM'] ?? fileURLToPath(new URL('../../main.ts', import.meta.url));

/**
 * True if the test has its own network namespace: vitest.config.ts lists those files. Only such a test may listen beyond loopback, so
 * declare it with `test.runIf(hasOwnNetwork)`.
 */
export const hasOwnNetwork = process.env['OWN_NETWORK'] === '1';

/** For tests: runs this program as a child process, captures its output and writes to its stdin. */
export class Program {
  /** All text that the program has written to stdout. */
  output = '';
  /** All text that the program has written to stderr. */
  errors = '';
  readonly process: ChildProcess;
  /** The exit code, or the signal that killed the process. */
  readonly ended: Promise<number | NodeJS.Signals>;
  #isOver = false;
  #onChange: (() => void)[] = [];

  constructor(command: string, args: readonly string[], options: { cwd?: string; env?: NodeJS.ProcessEnv } = {}) {
    this.process = spawn(command, args, { stdio: 'pipe', cwd: options.cwd, env: { ...process.env, NO_COLOR: '1', ...options.env } });
    this.process.stdout!.setEncoding('utf8').on('data', (text: string) => this.#notifyWaiters(() => (this.output += text)));
    this.process.stderr!.setEncoding('utf8').on('data', (text: string) => this.#notifyWaiters(() => (this.errors += text)));
    this.process.stdin!.on('error', () => {});
    this.ended = new Promise((resolve, reject) => {
      this.process.on('error', reject);
      this.process.on('close', (code, signal) => {
        this.#notifyWaiters(() => (this.#isOver = true));
        resolve(code ?? signal!);
      });
    });
  }

  /**
   * Waits until stdout contains the text `times` times.
   * @throws Error with all output, if the process exits or the timeout expires first
   */
  async until(text: string, { times = 1, timeoutMs = 20_000 }: { times?: number; timeoutMs?: number } = {}): Promise<void> {
    await this.#until(() => this.output.split(text).length > times, `"${text}" on stdout`, timeoutMs);
  }

  /** Waits until stderr contains the text. */
  async untilError(text: string, timeoutMs = 20_000): Promise<void> {
    await this.#until(() => this.errors.includes(text), `"${text}" on stderr`, timeoutMs);
  }

  type(text: string | Buffer): void {
    this.process.stdin!.write(text);
  }

  endInput(): void {
    this.process.stdin!.end();
  }

  signal(signal: NodeJS.Signals): void {
    this.process.kill(signal);
  }

  async #until(condition: () => boolean, expected: string, timeoutMs: number): Promise<void> {
    const deadline = AbortSignal.timeout(timeoutMs);
    while (!condition()) {
      if (this.#isOver || deadline.aborted) {
        const reason = this.#isOver ? 'the process exited' : `${timeoutMs} ms passed`;
        throw new Error(`${reason} without ${expected}.\nstdout:\n${this.output}\nstderr:\n${this.errors}`);
      }
      await new Promise<void>((resolve) => {
        this.#onChange.push(resolve);
        deadline.addEventListener('abort', () => resolve(), { once: true });
      });
    }
  }

  #notifyWaiters(change: () => void): void {
    change();
    for (const resolve of this.#onChange.splice(0)) resolve();
  }
}

/** Runs this program with these arguments. */
export function runMain(args: readonly string[], options: { cwd?: string; env?: NodeJS.ProcessEnv } = {}): Program {
  return new Program(process.execPath, [mainFile, ...args], options);
}

/**
 * Runs this program in a pseudo-terminal, created by util-linux's `script`. stdout and stderr both arrive as stdout. `exec` replaces the
 * shell with this program. Otherwise Ctrl-C could kill the shell while the program still handles the signal.
 * @param options.input a file to read instead of terminal input
 */
export function runMainInTerminal(
  args: readonly string[],
  { input, ...options }: { cwd?: string; env?: NodeJS.ProcessEnv; input?: string } = {},
): Program {
  const command = [process.execPath, mainFile, ...args].map(quoteForShell).join(' ');
  const from = input === undefined ? '' : ` < ${quoteForShell(input)}`;
  return new Program('script', ['-qec', `exec ${command}${from}`, '/dev/null'], { ...options, env: { TERM: 'xterm', ...options.env } });
}

/**
 * Runs this program in bash, with `more` appended to the command line, for example `> /dev/full` or `| head -1`. In a pipeline, a failure
 * of this program determines the exit code (`pipefail`).
 */
export function runMainInShell(args: readonly string[], more: string): Program {
  return new Program('bash', ['-o', 'pipefail', '-c', `${[process.execPath, mainFile, ...args].map(quoteForShell).join(' ')} ${more}`]);
}

function quoteForShell(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`;
}
