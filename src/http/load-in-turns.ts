import type { Clock } from '#platform';

/**
 * Loads a large module without blocking the event loop for long. An import compiles and runs all new dependencies in one turn. In the
 * bundle, `await import()` does not even end the current turn.
 * @param parts imports of the module's largest dependencies. Each runs in its own turn, and becomes a separate file of the bundle
 * @param load imports the module itself, also in its own turn
 */
export async function loadInTurns<Module>(
  clock: Pick<Clock, 'nextTurn'>,
  parts: readonly (() => unknown)[],
  load: () => Promise<Module>,
): Promise<Module> {
  for (const loadPart of parts) {
    await clock.nextTurn();
    await loadPart();
  }
  await clock.nextTurn();
  const module = await load();
  await clock.nextTurn();
  return module;
}
