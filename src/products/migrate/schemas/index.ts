/** Copies schemas, with their ids, from one registry to another. */
export { applyImport, countChanges, type ImportResult } from './apply-import.ts';
export { type ImportPlan, planImport, readContent } from './import-plan.ts';
