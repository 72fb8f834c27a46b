import type { Task } from '#util';
import type { ParsedSchema, SchemaParser } from '../model/format.ts';
import type { RegistryRecord } from './records.ts';
import type { RegistryState } from './state.ts';

/** The input of the registry's core. The core has no clock, network or disk. */
export interface Core {
  readonly state: RegistryState;
  /** Parses a schema. It may first have to wait for other registry queries. */
  readonly parse: (...input: Parameters<SchemaParser>) => Task<ParsedSchema>;
}

export type Change = Exclude<RegistryRecord, { type: 'CLEAR_SUBJECT' }>;

/**
 * The outcome of a change request: the records to append in one batch, and the result to return after they are committed. The records are
 * valid only if the log has not grown since the state was read.
 */
export interface Decision<Result> {
  readonly records: readonly Change[];
  readonly result: Result;
}

/** @throws RegistryError */
export type Query<Result> = (core: Core) => Task<Result>;
