/**
 * Imports the modules that a broker loads on its first HTTP request. Call this before a run, because modules load in real time. An import
 * during the run would make the simulation depend on the speed of this machine, and on earlier runs of this process.
 */
export async function preloadHttpServer(): Promise<void> {
  await import('../src/products/http/server/loaded-server.ts');
}

/** The same for the first use of the schema registry. */
export async function preloadRegistry(): Promise<void> {
  await Promise.all([import('#schemas'), import('../src/engine/broker/services/schemas/schemas-topic.ts')]);
}
