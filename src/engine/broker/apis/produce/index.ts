import { handleProduce } from './produce.ts';
import { handleRestoreRecords } from './restore-records.ts';

/** Handlers that append records. */
export const produceHandlers = [handleProduce, handleRestoreRecords];
