import { expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { reportSurvivedViolations } from './survived-violations.ts';

test('violated invariants are reported even if the broker keeps running, but other errors are not', () => {
  const violations: string[] = [];
  const log = reportSurvivedViolations(silentLogger, ({ message }) => violations.push(message)).child({ broker: 1 });

  log.error({ error: 'disk is full' }, 'could not append');
  log.error({ error: 'AssertionError: impossible' }, 'coordinator failed with an unexpected error, reloading its log');
  log.error({ error: 'KafkaError: the request contradicts the metadata' }, 'unexpected error in a request handler');
  log.error({ error: 'Violation: R2: broker-1 voted twice' }, 'unexpected error in a request handler');

  expect(violations).toHaveLength(3);
});
