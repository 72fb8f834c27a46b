import type { SingleBar } from 'cli-progress';
import { escapeControlCharacters } from '#platform/control-characters.ts';

/** A progress bar with rate and remaining time. It is shown on stderr, and only on a terminal. */
export interface Progress {
  at(done: number): void;
  /** Removes the progress bar, so that the next output starts on its own line. */
  end(): void;
}

const hiddenProgress: Progress = { at: () => {}, end: () => {} };

/** Formats the numbers in a progress bar, for example as bytes. */
type FormatAmount = (amount: number) => string;

/** Shows a progress bar. @param total the expected final amount; 0 if unknown, in which case no bar is shown */
export async function progressBar(
  label: string,
  total: number,
  formatAmount: FormatAmount = (amount) => String(Math.round(amount)),
): Promise<Progress> {
  const stream = process.stderr;
  if (!stream.isTTY || total <= 0) return hiddenProgress;
  const { default: cliProgress } = await import('cli-progress');
  const bar: SingleBar = new cliProgress.SingleBar(
    {
      stream,
      formatValue: (value, _, type) => (type === 'value' || type === 'total' ? formatAmount(value) : String(value)),
      format: `${escapeControlCharacters(label)} {bar} {percentage}% | {value}/{total} | {rate}/s | {eta_formatted} left`,
      etaBuffer: 50,
      hideCursor: true,
      gracefulExit: false,
      barCompleteChar: '=',
      barIncompleteChar: '-',
      fps: 5,
    },
    cliProgress.Presets.legacy,
  );
  bar.start(total, 0, { rate: '?' });
  // Restores the cursor if the process exits while the bar is shown, for example on a second Ctrl-C.
  const leave = () => void bar.stop();
  process.on('exit', leave);
  const startedAt = process.uptime();
  return {
    at: (done) => bar.update(done, { rate: formatAmount(done / Math.max(0.001, process.uptime() - startedAt)) }),
    end: () => {
      process.off('exit', leave);
      bar.stop();
    },
  };
}
