import type { Task } from '#util';
import type { ParsedSchema, SchemaParser } from '../model/format.ts';
import type { RegistryRecord } from './records.ts';
import type { RegistryState } from './state.ts';

/** The input of the registry's core. The core has no clock, network or disk. */
export interface Core {
  readonly state: RegistryState;
  /** May wait for other queries. */
  readonly parse: (...input: Parameters<SchemaParser>) => Task<ParsedSchema>;
}

export type Change = Exclude<RegistryRecord, { type: 'CLEAR_SUBJECT' }>;

/**
 * The records to append in one batch, and the result once they are committed. The records are valid only if the log still ends at the
 * offset of the state.
 */
export interface Decision<Result> {
  readonly records: readonly Change[];
  readonly result: Result;
}

/** @throws RegistryError */
export type Query<Result> = (core: Core) => Task<Result>;
