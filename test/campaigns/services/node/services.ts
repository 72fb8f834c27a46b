import type { ServiceSettings, StartBilling } from './billing.ts';

/** Load only the chosen client, because the gate does not install Confluent's. */
const services: Readonly<Record<string, () => Promise<StartBilling>>> = {
  kafkajs: async () => (await import('./kafkajs.ts')).startBilling,
  '@platformatic/kafka': async () => (await import('./platformatic.ts')).startBilling,
  '@confluentinc/kafka-javascript': async () => (await import('./confluent.ts')).startBilling,
};

export const nodeClients = Object.keys(services);

/** A billing service whose code is loaded. It can start again after a stop. */
export interface LoadedService {
  start(): Promise<void>;
  stop(): Promise<void>;
  close(): Promise<void>;
}

export async function loadNodeService(client: string, settings: ServiceSettings): Promise<LoadedService> {
  const startBilling = await services[client]!();
  let stopBilling: (() => Promise<void>) | undefined;
  const start = async () => {
    stopBilling = await startBilling(settings);
  };
  const stop = async () => {
    await stopBilling?.();
    stopBilling = undefined;
  };
  return { start, stop, close: stop };
}
