import { constants, PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics } from 'node:v8';
import { fastGrowthPercent, setV8Flag, v8Flags } from './heap-flags.ts';
import { clearTimeout, setTimeout } from './real-timers.ts';

/** Garbage collections count as rare if at least this many milliseconds pass between them. */
const defaultRareMs = { major: 10_000, minor: 50 };
/**
 * Number of major collections in quick succession that indicate a heavy load. Two are not enough, because V8 also runs two in a row when it
 * shrinks its heap.
 */
const frequentMajors = 3;
/** Percentage by which the old generation may grow between two major collections, while such collections are rare. */
const slowGrowthPercent = 25;
/** The young generation may always grow up to this size, which is the total of its two semi-spaces. */
const smallYoungBytes = 16 * 1024 * 1024;

/**
 * Lets V8's heap grow only while garbage collections are frequent. A large heap saves CPU time under a heavy load, but almost none under a
 * light load. By default, V8 eventually grows its heap to the same size under both loads.
 */
export function limitHeapGrowth(rareMs = defaultRareMs): void {
  if (!v8Flags.isActive) return;
  let quietTimer: NodeJS.Timeout | undefined;
  let majorsInSeries = 0;
  let lastMinorAt = 0;
  let mayYoungGrow = true;

  // Raise the growth percentage only after several major collections in quick succession. V8 reads the percentage again when it has swept
  // the heap after a collection.
  const afterMajor = () => {
    if (++majorsInSeries === frequentMajors) setV8Flag('heap-growing-percent', fastGrowthPercent);
    clearTimeout(quietTimer);
    quietTimer = setTimeout(endSeries, rareMs.major).unref();
  };
  const endSeries = () => {
    majorsInSeries = 0;
    setV8Flag('heap-growing-percent', slowGrowthPercent);
  };
  // Stop the young generation from growing by setting its growth factor to 1. A running process cannot lower the maximum size of that
  // generation.
  const afterMinor = (time: number) => {
    const mayGrow = time - lastMinorAt < rareMs.minor || 2 * youngCapacityBytes() <= smallYoungBytes;
    if (mayGrow !== mayYoungGrow) setV8Flag('semi-space-growth-factor', mayGrow ? 2 : 1);
    [lastMinorAt, mayYoungGrow] = [time, mayGrow];
  };
  new PerformanceObserver((entries) => {
    for (const { detail, startTime } of entries.getEntries() as readonly { detail?: { kind: number }; startTime: number }[]) {
      if (detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR) afterMajor();
      else if (detail?.kind === constants.NODE_PERFORMANCE_GC_MINOR) afterMinor(startTime);
    }
  }).observe({ type: 'gc' });
}

/** The capacity of both semi-spaces. `space_size` would be lower on Node.js 26, which commits their pages only when it uses them. */
function youngCapacityBytes(): number {
  const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space');
  return young === undefined ? 0 : 2 * (young.space_used_size + young.space_available_size);
}
