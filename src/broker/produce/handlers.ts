import { bindHandlers, type Handler } from '../requests/handler.ts';
import { handleProduce, type ProduceDependencies } from './produce.ts';
import { handleRestoreRecords } from './restore-records.ts';

/** Handlers that append records. */
export function createProduceHandlers(dependencies: ProduceDependencies): Handler[] {
  return bindHandlers(dependencies, [handleProduce, handleRestoreRecords]);
}
