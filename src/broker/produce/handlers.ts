import { bindHandlers, type Handler } from '../requests/handler.ts';
import type { ProduceDependencies } from './produce.ts';
import { handleProduce } from './produce.ts';

/** Handlers that append records. */
export function createProduceHandlers(dependencies: ProduceDependencies): Handler[] {
  return bindHandlers(dependencies, [handleProduce]);
}
