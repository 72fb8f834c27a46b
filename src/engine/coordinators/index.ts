/**
 * Group coordinator (members, assignments, committed offsets) and transaction coordinator. Both turn requests into log records and
 * responses.
 */
export * from './group/index.ts';
export * from './runtime/index.ts';
export * from './share/index.ts';
export * from './transaction/index.ts';
