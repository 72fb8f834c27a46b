import type { Clock } from '#platform';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { onStopSignals } from '../signals.ts';

/** Handles Ctrl-C and SIGTERM for a command that has to finish its work before it exits. */
export class StopRequest {
  /** The exit code for the received signal; undefined if no signal was received. */
  code: ExitCode | undefined;
  /** Resolves when the process receives the first SIGINT, SIGTERM or SIGHUP. */
  readonly requested: Promise<'stop'>;
  /** Aborts at the same time. Use it in loops: each race against {@link requested} stays in memory, with its result. */
  readonly signal: AbortSignal;
  readonly removeHandlers: () => void;

  constructor(clock: Clock) {
    const controller = new AbortController();
    this.signal = controller.signal;
    this.requested = new Promise((resolve) => this.signal.addEventListener('abort', () => resolve('stop')));
    this.removeHandlers = onStopSignals(clock, {
      onFirstSignal: (code) => {
        this.code = code;
        controller.abort();
      },
      // On a second signal, exit immediately.
      onRepeatedSignal: (code) => process.exit(code),
    });
  }

  get exitCode(): ExitCode {
    return this.code ?? exitCodes.ok;
  }
}
