import { type Clock, keepProcessAlive as startKeepAlive } from '#platform';
import { type ExitCode, exitCodes } from './exit-codes.ts';

/** The exit code for each signal. Windows reports Ctrl-Break as SIGBREAK, and a closed console as SIGHUP. */
const exitCodeBySignal = {
  SIGINT: exitCodes.interrupted,
  SIGBREAK: exitCodes.interrupted,
  SIGQUIT: exitCodes.interrupted,
  SIGHUP: exitCodes.terminated,
  SIGTERM: exitCodes.terminated,
} as const;

/** Signals within 300 ms count as one signal. On Ctrl-C, both the terminal and the launcher script send SIGINT to this process. */
const duplicateSignalMs = 300;

/** Handles the signals that ask a program to stop. @returns a function that removes the signal handlers */
export function onStopSignals(
  clock: Clock,
  handlers: { onFirstSignal(code: ExitCode): void; onRepeatedSignal(code: ExitCode): void },
  signals: readonly (keyof typeof exitCodeBySignal)[] = ['SIGINT', 'SIGBREAK', 'SIGTERM', 'SIGHUP'],
): () => void {
  let last: number | undefined;
  const handle = (signal: NodeJS.Signals) => {
    const code = exitCodeBySignal[signal as keyof typeof exitCodeBySignal];
    const now = clock.monotonic();
    const isRepeated = last !== undefined;
    if (last !== undefined && now - last < duplicateSignalMs) return;
    last = now;
    if (isRepeated) handlers.onRepeatedSignal(code);
    else handlers.onFirstSignal(code);
  };
  for (const signal of signals) process.on(signal, handle);
  return () => {
    for (const signal of signals) process.off(signal, handle);
  };
}

/** Keeps the process alive until the returned function is called. This is necessary, because the program's timers do not keep it alive. */
export function keepProcessAlive(): () => void {
  return startKeepAlive().close;
}
