import { NetworkError } from '#platform';
import { KafkaError } from '#protocol';

/** The result of one check. */
export interface Finding {
  readonly what: string;
  readonly level: 'ok' | 'warn' | 'fail';
  readonly seen: string;
  /** How to fix the problem. */
  readonly advice?: string;
  /** Replaces `advice` in a cluster without goals, such as Apache Kafka. */
  readonly kafkaAdvice?: string;
}

/** Reports a check whose requests have failed. Throws any other error. */
export function notChecked(what: string, error: unknown): Finding[] {
  if (!(error instanceof KafkaError || error instanceof NetworkError)) throw error;
  return [{ what, level: 'warn', seen: `not checked: ${error.message}` }];
}
