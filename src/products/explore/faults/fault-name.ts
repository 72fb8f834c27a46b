import { OptionError } from '#embed/explorer-interface.ts';
import type { FaultKind } from '../api.ts';
import { faultKinds, faults } from './fault-table.ts';
import type { Place } from './targets.ts';

/** A fault and its target. Examples of names: `failed-write:invoices#2`, `redelivery:orders-0@1`, `offset-gaps:orders`. */
export interface PlannedFault extends Place {
  readonly kind: FaultKind;
}

export function nameOfFault({ kind, place, at }: PlannedFault): string {
  return `${kind}:${place}${at === undefined ? '' : `${faults[kind].target.separator}${at}`}`;
}

/** @throws OptionError */
export function parseFault(option: string, name: string): PlannedFault {
  const [, kind, place, separator = '', at] = /^([a-z-]+):([\w.-]+)(?:([#@])(\d{1,9}))?$/.exec(name) ?? [];
  const known = faultKinds.find((each) => each === kind);
  if (known === undefined || separator !== faults[known].target.separator)
    throw new OptionError(option, name, 'is not the name of a fault', "Copy one from a report, such as 'failed-write:invoices#1'");
  return { kind: known, place: place!, ...(at !== undefined && { at: Number(at) }) };
}
