import type { Problem } from '#metadata';
import { NetworkError } from '#platform';
import { KafkaError } from '#protocol';

/** The result of one check. */
export interface Finding {
  readonly what: string;
  /** A `note` is not a problem. It describes a choice that has a risk, or something that needs no action yet. */
  readonly level: 'ok' | 'note' | 'warn' | 'fail';
  /** Set if the finding comes from a problem in the cluster's health report. */
  readonly kind?: Problem['kind'] | undefined;
  readonly seen: string;
  /** How to fix the problem. */
  readonly advice?: string | undefined;
}

/** Reports a check that has no result, so that a missing line is never mistaken for a passed check. */
export function unknown(what: string, because: string): Finding {
  return { what, level: 'note', seen: `unknown, because ${because}` };
}

/** Turns a Kafka error or a network error into a "not checked" warning. Rethrows any other error. */
export function notChecked(what: string, error: unknown): Finding[] {
  if (!(error instanceof KafkaError || error instanceof NetworkError)) throw error;
  return [{ what, level: 'warn', seen: `not checked: ${error.message}` }];
}
