import { diffArrays } from 'diff';

/** Number of unchanged lines that are shown before and after a change. */
const contextLines = 5;
/** Maximum time for a comparison, which blocks the page. */
const diffTimeoutMs = 500;

export interface Line {
  readonly kind: 'same' | 'added' | 'removed' | 'skipped';
  readonly text: string;
  /** Line number in the new text, from 1. */
  readonly number?: number;
}

export function linesOf(text: string): Line[] {
  return text.split('\n').map((line, index) => ({ kind: 'same', text: line, number: index + 1 }));
}

/** Compares two texts by line, and skips long runs of unchanged lines. A comma at the end of a line is not a change. */
export function diffLines(before: string, after: string): Line[] {
  const [old, current] = [before.split('\n'), after.split('\n')];
  const comparable = (lines: string[]) => lines.map((line) => line.replace(/,$/, ''));
  const changes = diffArrays(comparable(old), comparable(current), { timeout: diffTimeoutMs }) ?? [
    { added: false, removed: true, count: old.length },
    { added: true, removed: false, count: current.length },
  ];
  let [oldAt, at] = [0, 0];
  return changes.flatMap(({ added, removed, count }, index): Line[] => {
    if (!added) oldAt += count;
    if (removed) return old.slice(oldAt - count, oldAt).map((text) => ({ kind: 'removed', text }));
    const lines = current
      .slice(at, at + count)
      .map((text, line): Line => ({ kind: added ? 'added' : 'same', text, number: at + line + 1 }));
    at += count;
    const from = index === 0 ? 0 : contextLines;
    const skipped = count - from - (index === changes.length - 1 ? 0 : contextLines);
    return added || skipped < contextLines
      ? lines
      : lines.toSpliced(from, skipped, { kind: 'skipped', text: `${skipped} unchanged lines` });
  });
}
