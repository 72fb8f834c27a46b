import type { Finding } from '#admin/health/index.ts';
import { checkCodeCache, checkDirectSockets, checkKoffi, earlyFreeing, type Obstacle, v8Flags } from '#platform';
import { nativeCrc32c, streamingZlib } from '#protocol';

/** All optimizations, each with a function that returns why it is not active. docs/internals/platform.md describes their fallbacks. */
const optimizations: Record<string, () => Obstacle | undefined | Promise<Obstacle | undefined>> = {
  zlib: () => streamingZlib.obstacle,
  sockets: checkDirectSockets,
  koffi: checkKoffi,
  crc32: () => nativeCrc32c.obstacle,
  'v8-flags': () => v8Flags.obstacle,
  'code-cache': checkCodeCache,
  'early-free': () => earlyFreeing.obstacle,
};

/**
 * The unexpected reasons for an optimization to be off. They mean that Node has changed. With any other reason, the user has turned the
 * optimization off, or the system does not support it.
 */
const unexpected: readonly (Obstacle | undefined)[] = ['unlisted V8 version', 'probe failed'];

/** Lists the optimizations of this process in one line, such as `zlib, sockets on; koffi off (not for this system)`. */
export async function optimizationsFinding(): Promise<Finding> {
  const results = await Promise.all(Object.entries(optimizations).map(async ([name, check]) => ({ name, obstacle: await check() })));
  const seen = Array.from(
    Map.groupBy(results, ({ obstacle }) => obstacle),
    ([obstacle, group]) => {
      const names = group.map(({ name }) => name).join(', ');
      return obstacle === undefined ? `${names} on` : `${names} off (${obstacle})`;
    },
  );
  const finding = { what: 'Speed tricks', seen: seen.join('; ') };
  if (!results.some(({ obstacle }) => unexpected.includes(obstacle))) return { ...finding, level: 'ok' };
  return { ...finding, level: 'warn', advice: 'Brokers work, but need more CPU time and memory. Use Node 26, or update this program.' };
}
