import { type ExitCode, exitCodes } from './exit-codes.ts';
import { printNotice } from './print.ts';

/** True if the reader of our output has closed the pipe, as `head` does. This is not a failure. */
export function isBrokenPipe({ code }: NodeJS.ErrnoException): boolean {
  return code === 'EPIPE' || code === 'EOF';
}

const ignoreError = () => {};

/** Detects errors when a command writes to stdout. */
export class StandardOutput {
  #failure: NodeJS.ErrnoException | undefined;

  readonly #onError = (error: NodeJS.ErrnoException) => {
    this.#failure ??= error;
  };

  constructor() {
    process.stdout.on('error', this.#onError);
    // A write error on stderr must not change the exit code.
    if (!process.stderr.listeners('error').includes(ignoreError)) process.stderr.on('error', ignoreError);
  }

  hasFailedWith(error: unknown): boolean {
    return this.#failure !== undefined && this.#failure === error;
  }

  /** Waits until all output is written, and reports a write error. @returns the exit code to use */
  async end(code: ExitCode): Promise<ExitCode> {
    // Wait one tick, so that the error event of a failed synchronous write can arrive. On Windows, writes to a pipe are asynchronous, so
    // also wait until those writes have finished.
    await new Promise<void>((resolve) => process.nextTick(resolve));
    if (process.stdout.writableLength > 0) await new Promise<void>((resolve) => process.stdout.write('', () => resolve()));
    process.stdout.off('error', this.#onError);
    if (this.#failure === undefined || isBrokenPipe(this.#failure)) return code;
    printNotice(`error: cannot write the output: ${this.#failure.message}.`);
    return code === exitCodes.ok ? exitCodes.failed : code;
  }
}
