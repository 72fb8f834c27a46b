import type { ServiceSettings } from './node/billing.ts';
import { runNodeTests, type TestSeries } from './node/run.ts';
import { type LoadedService, loadNodeService, nodeClients } from './node/services.ts';
import { pythonClients, runPythonTests, startPythonService } from './python/run.ts';

const allClients: readonly string[] = [...nodeClients, ...pythonClients];

/** Returns the clients of a command line, or all if it names none. @throws for an unknown name */
export function chooseClients(names: readonly string[]): readonly string[] {
  const unknown = names.find((name) => !allClients.includes(name));
  if (unknown !== undefined) throw new Error(`There is no service for "${unknown}". Choose from ${allClients.join(', ')}.`);
  return names.length === 0 ? allClients : names;
}

/** Runs a series with `useCluster` or the pytest fixture. @returns the milliseconds of each test @throws with the runner's output */
export function runTests(series: TestSeries): Promise<number[]> {
  return pythonClients.includes(series.client) ? runPythonTests(series) : runNodeTests(series);
}

/** Loads the service of a client, without starting it. */
export function loadService(name: string, settings: ServiceSettings): Promise<LoadedService> {
  return pythonClients.includes(name) ? startPythonService(name, settings) : loadNodeService(name, settings);
}
