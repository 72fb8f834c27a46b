import assert from 'node:assert/strict';
import type { ExploreOptions } from '#embed';

/** A phrase from the explanation of each type of bug. */
const explanations = {
  state: 'loses what it keeps in memory',
  repeat: 'Add a check for repeats',
  transaction: 'commit the offsets in one transaction',
  duplicate: 'Recognize a repeat by an id',
  stopped: 'must go on after an error',
  loss: 'was never stored.\nCommit an offset, or remove',
  order: 'Enable idempotence',
  gaps: 'never count them',
  tombstone: 'Handle a null value',
  late: 'only within one partition',
  downtime: 'never delivered.\nCommit offsets in a group',
  database: 'retry with pauses until it is back',
  dropped: 'remove a row from an outbox, only after',
  unparsable: 'One bad record can stop its partition',
  added: 'Each partition has its own offsets',
  stale: 'State in memory is stale',
  halfDone: 'Make all steps in one transaction',
  zombie: 'two instances can pass the same check',
};

/** A service and its test. */
export interface Example {
  readonly client: string;
  /** Its name in the file of the client. */
  readonly service: string;
  /** Its test, in node/scenarios.ts or python/test_services.py. Default: 'invoices'. */
  readonly scenario?: string;
  readonly brokers?: number;
  readonly guarantee?: ExploreOptions['guarantee'];
  /** Further options. By default, a service gets a second instance. */
  readonly options?: ExploreOptions;
  /** A fault that shows the bug, and the explanation that fits. A service without a bug has no faulty form. */
  readonly bug?: readonly [fault: string, explanation: keyof typeof explanations];
  /** The one fault for the twin in the short form. Default: the fault of the bug. */
  readonly twinFault?: string;
}

/** One exploration of an example, in its faulty or its correct form. */
export interface Attempt {
  readonly example: Example;
  readonly hasBug: boolean;
  /** Default: all faults. */
  readonly fault?: string;
}

export interface Verdict {
  readonly hasPassed: boolean;
  /** The summary, or the story of the failure. */
  readonly text: string;
  /** Without the start of the cluster. */
  readonly durationMs: number;
}

const guarantee = 'exactly-once';

const byClient: Record<string, Omit<Example, 'client'>[]> = {
  kafkajs: [
    { service: 'relay' },
    { service: 'total-in-memory', scenario: 'totals', bug: ['restart:orders#1', 'state'] },
    { service: 'new-number', scenario: 'numbers', bug: ['redelivery:orders-0@0', 'repeat'] },
    { service: 'repeat-by-offset', scenario: 'waits-for-lag', bug: ['duplicate:orders#1', 'duplicate'] },
    { service: 'ignored-error', bug: ['failed-write:invoices#1', 'loss'] },
    { service: 'late-retry', bug: ['retriable-error:invoices#1', 'order'] },
    // Without transactions, nothing keeps a paused instance of this twin from writing once more.
    { service: 'not-idempotent', guarantee, options: { skip: ['handler-pause'] }, bug: ['lost-response:invoices#1', 'order'] },
    // No commit of this twin can fail, because kafkajs does not name its member in a transaction (KIP-447).
    {
      service: 'offsets-outside-transaction',
      guarantee,
      bug: ['redelivery:orders-0@0', 'transaction'],
      twinFault: 'failed-write:invoices#1',
    },
    { service: 'ignored-save', scenario: 'waits-for-lag', bug: ['database-outage:orders#1', 'database'] },
    { service: 'outbox', scenario: 'outbox', bug: ['failed-write:invoices#1', 'dropped'] },
    { service: 'unchecked-parse', scenario: 'has-dead-letters', bug: ['unparsable-record:orders', 'unparsable'] },
    { service: 'one-position', scenario: 'two-customers', bug: ['added-partition:orders#2', 'added'] },
    { service: 'cached-total', scenario: 'three-totals', bug: ['second-instance:orders#2', 'stale'] },
    {
      service: 'marks-first',
      scenario: 'waits-for-lag',
      options: { include: ['handler-outage'] },
      bug: ['handler-outage:call#3', 'halfDone'],
    },
    { service: 'checks-once', scenario: 'waits-for-lag', bug: ['handler-pause:write#2', 'zombie'] },
    { service: 'idle-group' },
    { service: 'retry-topic', scenario: 'has-retries' },
    { service: 'stamped', scenario: 'stamped' },
    { service: 'relay', scenario: 'customers', brokers: 3 },
    { service: 'dead-letters', scenario: 'dead-letters' },
    { service: 'own-retries' },
    { service: 'slow-handler' },
    { service: 'timed-batches' },
    { service: 'two-stages', scenario: 'two-stages' },
    { service: 'two-instances', scenario: 'two-members' },
    { service: 'equal-outputs', scenario: 'changes' },
    { service: 'revenue', scenario: 'polls' },
    { service: 'revenue', scenario: 'sleeps' },
  ],
  '@platformatic/kafka': [
    { service: 'relay' },
    { service: 'early-commit', bug: ['failed-write:invoices#1', 'loss'] },
    { service: 'counted-offsets', bug: ['offset-gaps:orders', 'gaps'] },
    { service: 'parsed-tombstone', scenario: 'compacted', bug: ['tombstone:orders', 'tombstone'] },
    { service: 'relay', scenario: 'customers', brokers: 3 },
  ],
  '@confluentinc/kafka-javascript': [
    { service: 'relay' },
    { service: 'payment-before-order', scenario: 'payment', bug: ['late-partition:orders-0', 'late'] },
    { service: 'new-number-848', scenario: 'numbers', bug: ['redelivery:orders-0@0', 'repeat'] },
  ],
  'confluent-kafka': [
    { service: 'relay' },
    { service: 'unchecked-delivery', bug: ['failed-write:invoices#1', 'loss'] },
    { service: 'no-rewind', scenario: 'three-orders', guarantee, bug: ['failed-write:invoices#1', 'loss'] },
    { service: 'fatal-commit-848', brokers: 3, bug: ['session-expiry:orders-0@0', 'stopped'] },
    { service: 'transactions-848', scenario: 'customers', brokers: 3, guarantee },
  ],
  aiokafka: [
    { service: 'relay' },
    { service: 'fatal-commit', bug: ['session-expiry:orders-0@0', 'stopped'] },
    { service: 'no-group', scenario: 'without-group', bug: ['downtime:orders#2', 'downtime'] },
    { service: 'counted-twice', scenario: 'waits-for-lag', bug: ['redelivery:orders-0@0', 'repeat'] },
    { service: 'ignored-save', scenario: 'waits-for-lag', bug: ['database-outage:orders#1', 'database'] },
    { service: 'revenue', scenario: 'sleeps' },
  ],
};

export const clients = Object.keys(byClient);

export const examples: readonly Example[] = clients.flatMap((client) => byClient[client]!.map((example) => ({ client, ...example })));

export function findExample(client: string, service: string): Example {
  const example = examples.find((each) => each.client === client && each.service === service);
  assert(example, `There is no service "${service}" for "${client}". The clients are ${clients.join(', ')}.`);
  return example;
}

/** @throws unless a correct service has passed with a fault, or a faulty one has failed with its kind of fault and its explanation */
export function checkVerdict({ example, hasBug }: Attempt, { hasPassed, text }: Verdict): void {
  if (!hasBug) {
    assert(hasPassed, `A correct service was blamed.\n${text}`);
    assert(text.includes('The test passed with'), `No fault has happened.\n${text}`);
    return;
  }
  assert(!hasPassed, `The bug was missed.\n${text}`);
  const [fault, explanation] = example.bug!;
  const kind = fault.split(':')[0];
  const fits = (story: string) => story.includes(`${kind}:`) && story.includes(explanations[explanation]);
  assert(text.split('\n\n').some(fits), `No story has the fault ${kind} and "${explanations[explanation]}".\n${text}`);
}
