import type { Clock } from '#platform';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { onStopSignals } from '../signals.ts';

/** Handles Ctrl-C and SIGTERM for a command that has to finish its work before it exits. */
export class StopRequest {
  /** The exit code for the received signal; undefined if no signal was received. */
  code: ExitCode | undefined;
  /** Resolves when the process receives the first SIGINT, SIGTERM or SIGHUP. */
  readonly requested: Promise<'stop'>;
  readonly removeHandlers: () => void;

  constructor(clock: Clock) {
    let resolveRequested: (value: 'stop') => void = () => {};
    this.requested = new Promise((resolve) => {
      resolveRequested = resolve;
    });
    this.removeHandlers = onStopSignals(clock, {
      onFirstSignal: (code) => {
        this.code = code;
        resolveRequested('stop');
      },
      // On a second signal, exit immediately.
      onRepeatedSignal: (code) => process.exit(code),
    });
  }

  get exitCode(): ExitCode {
    return this.code ?? exitCodes.ok;
  }
}
