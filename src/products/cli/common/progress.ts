import type { SingleBar } from 'cli-progress';
import { formatDuration } from '#text';
import { escapeControlCharacters } from '#util';
import { printNotice } from '../print.ts';

/** An estimate of the total work and the remaining time, supplied by the caller. It may come from the controller, for example. */
interface Estimate {
  readonly total: number;
  /** The remaining time; negative if it is unknown. */
  readonly remainingMs: number;
}

/** A progress bar with rate and remaining time, on stderr. */
export interface Progress {
  /** Updates the bar. @param estimate overrides the total and the calculated remaining time */
  at(done: number, estimate?: Estimate): void;
  /** Prints a line on stderr, above the bar. */
  note(line: string): void;
  /** Removes the progress bar, so that the next output starts on its own line. */
  end(): void;
}

const hiddenProgress: Progress = { at: () => {}, note: printNotice, end: () => {} };

/** Formats the numbers in a progress bar, for example as bytes. */
type FormatAmount = (amount: number) => string;

/**
 * Shows a progress bar if stderr is a terminal.
 * @param total the expected final amount; 0 if unknown, in which case no bar is shown
 * @param options.lineIntervalMs without a terminal, print the progress as plain lines with this interval. Default: print nothing.
 */
export async function progressBar(
  label: string,
  total: number,
  formatAmount: FormatAmount = (amount) => String(Math.round(amount)),
  { lineIntervalMs }: { readonly lineIntervalMs?: number } = {},
): Promise<Progress> {
  const stream = process.stderr;
  if (total <= 0) return hiddenProgress;
  if (!stream.isTTY) return lineIntervalMs === undefined ? hiddenProgress : progressLines(label, total, formatAmount, lineIntervalMs);
  const { default: cliProgress } = await import('cli-progress');
  let estimated: Estimate | undefined;
  const columns = stream.columns || 120;
  // Omit the amounts on a narrow terminal. Otherwise, the remaining time at the end of the line would be cut off.
  const amounts = columns < label.length + 70 ? '' : ' | {value}/{total} | {rate}/s';
  const bar: SingleBar = new cliProgress.SingleBar(
    {
      stream,
      formatValue: (value, _, type) => (type === 'value' || type === 'total' ? formatAmount(value) : String(value)),
      formatTime: (seconds) => formatRemaining(estimated?.remainingMs ?? (state.done === 0 ? -1 : seconds * 1000)),
      format: `${escapeControlCharacters(label)} {bar} {percentage}%${amounts} | {eta_formatted} left`,
      barsize: Math.min(40, Math.max(10, columns - label.length - 60)),
      etaBuffer: 50,
      hideCursor: true,
      gracefulExit: false,
      barCompleteChar: '=',
      barIncompleteChar: '-',
      fps: 5,
    },
    cliProgress.Presets.legacy,
  );
  let state = { done: 0, rate: '?' };
  const show = () => bar.start(estimated?.total ?? total, state.done, { rate: state.rate });
  show();
  // Restores the cursor if the process exits while the bar is shown, for example on a second Ctrl-C.
  const leave = () => void bar.stop();
  process.on('exit', leave);
  let first = { done: 0, at: process.uptime() };
  return {
    at: (done, estimate) => {
      // Measure the rate only from the moment of the first estimate, because some work may have been done before this process started.
      if (estimate !== undefined && estimated === undefined) first = { done, at: process.uptime() };
      estimated = estimate;
      state = { done, rate: formatAmount(Math.max(0, done - first.done) / Math.max(0.001, process.uptime() - first.at)) };
      if (estimate !== undefined) bar.setTotal(estimate.total);
      bar.update(done, { rate: state.rate });
    },
    note: (line) => {
      bar.stop();
      printNotice(line);
      show();
    },
    end: () => {
      process.off('exit', leave);
      bar.stop();
    },
  };
}

/** Prints the progress for a log file: at most one line per interval, and no line twice. */
function progressLines(label: string, firstTotal: number, formatAmount: FormatAmount, intervalMs: number): Progress {
  let last = { done: -1, atMs: process.uptime() * 1000 };
  return {
    ...hiddenProgress,
    at: (done, { total, remainingMs } = { total: firstTotal, remainingMs: -1 }) => {
      const atMs = process.uptime() * 1000;
      if (done === last.done || atMs - last.atMs < intervalMs) return;
      last = { done, atMs };
      const left = remainingMs < 0 ? '' : `, ${formatRemaining(remainingMs)} left`;
      printNotice(`${label}: ${Math.floor((100 * done) / total)}%, ${formatAmount(done)} of ${formatAmount(total)}${left}`);
    },
  };
}

function formatRemaining(ms: number): string {
  if (!(ms >= 0 && Number.isFinite(ms))) return '?';
  return ms === 0 ? '0 s' : formatDuration(Math.ceil(ms / 1000));
}
