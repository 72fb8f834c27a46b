import type { Profiler } from 'node:inspector';
import { basename } from 'node:path';

const maxFunctions = 14;

/** Returns the functions with the most samples in the last milliseconds of a profile. Their shares include the functions that they call. */
export function findBusiestStack({ nodes, samples = [], timeDeltas = [] }: Profiler.Profile, ms: number): string[] {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const parents = new Map(nodes.flatMap((node) => (node.children ?? []).map((child) => [child, node] as const)));
  const hits = new Map<string, number>();
  let total = 0;
  for (let index = samples.length - 1, left = ms * 1000; index >= 0 && left > 0; left -= timeDeltas[index--]!) {
    const frames = new Set<string>();
    for (let node = byId.get(samples[index]!); node !== undefined && parents.has(node.id); node = parents.get(node.id)) {
      const { functionName, url, lineNumber } = node.callFrame;
      if (!url.startsWith('node:')) frames.add(`${functionName} ${basename(url)}:${lineNumber + 1}`);
    }
    for (const frame of frames) hits.set(frame, (hits.get(frame) ?? 0) + 1);
    total++;
  }
  const sorted = [...hits].sort((a, b) => b[1] - a[1]);
  // A chain of callers has the same share. Keep its two innermost functions.
  const busiest = sorted.filter(([, count], index) => count !== sorted[index - 2]?.[1]).slice(0, maxFunctions);
  return busiest.map(([frame, count]) => `${Math.round((100 * count) / total)}% ${frame}`);
}
