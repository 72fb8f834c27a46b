import type { BrokerServices } from '../../assembly/services.ts';
import type { SchemaService } from '../../services/schemas/schema-service.ts';
import { SchemaValidator } from '../../services/schemas/schema-validator.ts';
import { BatchValidator } from './batch-validator.ts';
import { handleProduce } from './produce.ts';
import { handleRestoreRecords } from './restore-records.ts';

/** Handlers that append records. */
export const produceHandlers = [handleProduce, handleRestoreRecords];

/** Creates the validators of produced batches. */
export function createProduce({ clock, log, image, memory: { decompression }, schemaCodecs }: BrokerServices, schemas: SchemaService) {
  return {
    batchValidator: new BatchValidator(clock, decompression),
    schemaValidator: new SchemaValidator({ clock, log, image, decompression, codecs: schemaCodecs ?? (() => schemas.codecs()) }),
  };
}
