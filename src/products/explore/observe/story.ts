import { stripVTControlCharacters } from 'node:util';
import { shapeOfMessage } from '#text';
import { BoundedMap, escapeControlCharacters } from '#util';

export interface StoryLine {
  readonly text: string;
  readonly isFault: boolean;
  /** How many times in a row this step has happened. */
  count: number;
}

/**
 * Why a run has failed. `test`: the test has thrown. `crash`: a service keeps crashing. `stopped`: a consumer has not resumed consuming.
 * `stuck`: a service cannot be started or stopped. `fault`: the explorer could not cause the fault. `undead`: a crashed service still
 * consumes, which a process would not.
 */
export interface Failure {
  readonly type: 'test' | 'crash' | 'stopped' | 'stuck' | 'fault' | 'undead';
  readonly error: unknown;
}

/** A start or stop function has not returned, so further runs would be meaningless. */
export class StuckServiceError extends Error {}

const maxLines = 1_000;
const maxErrorLength = 300;
/** A long line keeps its end too, because the cause often comes last. */
const keptEndLength = 120;
/** FAILED in capitals is mostly a status in the service's data. */
const errorWords = [/error|exception|fatal|panic|refused|violat|duplicate|cannot|could not|unable/i, /[Ff]ail/];
/** A part of a stack trace, a setting that Kafka's client prints, or a line of a level below warnings. */
const noError = /^\s+(at |File "|\.\.\. \d|raise |[|^~]|[\w.]+ = )|^ {4}.*[()]$|above exception|\b(INFO|DEBUG|TRACE)\b/;

/** The report data of one run: its steps, the services' error lines, and its failure. */
export class Story {
  readonly lines: StoryLine[] = [];
  /** Error lines from the services' output, oldest first. The key is the line without numbers and ids, so repeats collapse. */
  readonly errors = new BoundedMap<string, string>(maxLines);
  /** What the explorer has done for the service, and each part of the fault that it could not cause. A summary prints them after "but". */
  readonly remarks = new Set<string>();
  /** Undefined while the run passes. */
  failure: Failure | undefined;
  /** Whether the fault of the run has happened. */
  hasHappened = false;

  tell(text: string, { isFault = false } = {}): void {
    const last = this.lines.at(-1);
    if (last?.text === text) last.count++;
    else if (this.lines.length < maxLines) this.lines.push({ text, isFault, count: 1 });
  }

  /** Records that the fault has happened. @param text describes the fault. If it starts with a comma, it continues the previous line */
  happen(text: string): void {
    if (!this.hasHappened) this.tell(text.startsWith(',') ? this.lines.pop()!.text + text : text, { isFault: true });
    this.hasHappened = true;
  }

  /** Keeps the lines of a service's output that look like errors. @param isError true if the first line is known to be one */
  log(output: string, isError = false): void {
    for (const [index, line] of stripVTControlCharacters(output).split('\n').entries()) {
      if (!(isError && index === 0 ? line.trim() !== '' : errorWords.some((words) => words.test(line)) && !noError.test(line))) continue;
      const text = line.trim().replaceAll(/\s+/g, ' ');
      const shown =
        text.length > maxErrorLength ? `${text.slice(0, maxErrorLength - keptEndLength)} ... ${text.slice(-keptEndLength)}` : text;
      this.errors.set(shapeOfMessage(shown), escapeControlCharacters(shown));
    }
  }

  /** Fails the run. The first failure counts, but a stuck service replaces any other. */
  fail(type: Failure['type'], error: unknown): void {
    if (error instanceof StuckServiceError) this.failure = { type: 'stuck', error };
    this.failure ??= { type, error };
  }
}

export function messageOf(error: unknown): string {
  const { message, stack = '' } = Object(error) as { message?: unknown; stack?: string };
  return stripVTControlCharacters(String(message || `${String(error)}${/ at .*/.exec(stack)?.[0] ?? ''}`));
}

export function firstLineOf(error: unknown): string {
  return messageOf(error).split('\n')[0]!;
}

export function isTimeout({ error }: Failure): boolean {
  return /^Timeout/.test(String((error as Error | undefined)?.name));
}
