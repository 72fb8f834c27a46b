import { OptionError } from '../option-error.ts';
import { type FaultKind, faultKinds } from './api.ts';

/**
 * A fault and its target. The target is a record, not the n-th request, because batching and timers vary between runs. The fault's name is
 * enough to reproduce a run, so no seed is needed. Examples: `failed-write:invoices#2`, `redelivery:orders-0@1`, `offset-gaps:orders`.
 */
export interface PlannedFault {
  readonly kind: FaultKind;
  /** A topic, or a partition as `topic-partition`. */
  readonly place: string;
  /**
   * The number in the fault's name. After `#`, it is the number of a record in the topic, from 1. After `@`, it is an offset, counted from
   * the start of the partition.
   */
  readonly at?: number;
}

const separators: Partial<Record<FaultKind, '#' | '@' | ''>> = {
  redelivery: '@',
  'session-expiry': '@',
  'offset-gaps': '',
  tombstone: '',
  'late-partition': '',
};

export function nameOfFault({ kind, place, at }: PlannedFault): string {
  return `${kind}:${place}${at === undefined ? '' : `${separators[kind] ?? '#'}${at}`}`;
}

/** @throws OptionError */
export function parseFault(option: string, name: string): PlannedFault {
  const [, kind, place, separator = '', at] = /^([a-z-]+):([\w.-]+)(?:([#@])(\d{1,9}))?$/.exec(name) ?? [];
  const known = faultKinds.find((each) => each === kind);
  if (known === undefined || separator !== (separators[known] ?? '#'))
    throw new OptionError(option, name, 'is not the name of a fault', "Copy one from a report, such as 'failed-write:invoices#1'");
  return { kind: known, place: place!, ...(at !== undefined && { at: Number(at) }) };
}
