import type { BrokerServices } from '../../assembly/services.ts';
import { SchemaService } from './schema-service.ts';

/** Creates the schema registry of a broker. It has no handlers, because clients reach it over HTTP. */
export function createSchemas(services: BrokerServices): SchemaService {
  const { nodeId, clock, random, log, configs, image, settings, hasBrokerSession, client } = services;
  const common = { nodeId, clock, log, configs, image, hasBrokerSession, client };
  return new SchemaService({
    ...common,
    random: random.fork('schemas'),
    maxBytes: settings.memory.schemaBytes,
    maxLength: settings.memory.largestRequest.maxSchemaLength,
  });
}
