import assert from 'node:assert/strict';
import type { FaultKind } from '#embed';
import type { Order } from './orders.ts';

interface Bug {
  /** The argument that gives the service this bug. */
  readonly name: string;
  /** A fault that shows the bug. */
  readonly fault: `${FaultKind}:${string}`;
  /** A phrase from the diagnosis that fits. */
  readonly diagnosis: string;
  /** Phrases from the diagnoses that fit, if other kinds of fault show the bug too. */
  readonly otherDiagnoses?: readonly string[];
}

/** A service, and a way to explore it. */
export interface Example {
  readonly name: string;
  readonly schema: string;
  /** The file that Node runs. */
  readonly program: string;
  /** The flags of the command `explore`. Without them, the program explores its own test. */
  readonly flags?: readonly string[];
  readonly bugs: readonly Bug[];
  /** The kinds of fault that the twin must get. */
  readonly kinds: readonly FaultKind[];
}

/** One exploration of an example. Without a bug, the service is the corrected twin. */
export interface Attempt {
  readonly example: Example;
  readonly bug?: Bug;
  /** Default: all faults. */
  readonly fault?: string;
}

/** The output of `explore --json`. */
export type Verdict = { passed: true; survived: string[]; summary: string } | { passed: false; message: string };

export const orders: readonly Order[] = [
  { id: 'o1', customer: 'ann', cents: 250 },
  { id: 'o2', customer: 'ann', cents: 100 },
  { id: 'o3', customer: 'bob', cents: 990 },
];
export const resetOrders = 'truncate orders, outbox';

const psql = (statement: string) => `psql $DATABASE_URL -XAtc "${statement}"`;
const post = (order: Order) => `curl -sS --fail --noproxy '*' 127.0.0.1:$PORT/orders -d '${JSON.stringify(order)}'`;

const outbox = {
  schema: `
    create table orders (id text primary key, customer text not null, cents integer not null);
    create table outbox (id serial primary key, key text not null, value text not null, sent_at timestamptz)`,
  bugs: [{ name: 'marks-as-sent', fault: 'failed-write:orders#1', diagnosis: 'remove a row from an outbox, only after' }],
  kinds: ['database-outage', 'failed-write', 'retriable-error'],
} as const;

export const examples: readonly Example[] = [
  {
    name: 'nestjs',
    schema: `
      create table bookings (id serial primary key, account text not null, cents integer not null);
      create table handled_payments (id text primary key)`,
    program: 'bookings.ts',
    flags: [
      '--init=payments.yaml',
      `--reset=${psql('truncate bookings, handled_payments')}`,
      `--dump=${psql('select account, cents from bookings')}`,
      '--include=second-instance',
    ],
    bugs: [
      {
        name: 'books-twice',
        fault: 'redelivery:payments-0@0',
        diagnosis: 'Add a check for repeats',
        otherDiagnoses: ['Recognize a repeat by an id'],
      },
      { name: 'swallows-error', fault: 'database-outage:payments#1', diagnosis: 'retry with pauses until it is back' },
    ],
    kinds: [
      'redelivery',
      'duplicate',
      'database-outage',
      'failed-write',
      'retriable-error',
      'crash',
      'second-instance',
      'handler-crash',
      'handler-pause',
    ],
  },
  {
    name: 'two-statements',
    schema: 'create table handled (id text primary key); create table seats (seat text not null, booking text not null)',
    program: 'seats.ts',
    flags: [
      '--init=seats.yaml',
      `--reset=${psql('truncate handled, seats')}`,
      `--dump=${psql('select seat, booking from seats')}`,
      '--include=second-instance',
    ],
    // The first three calls are the login.
    bugs: [{ name: 'no-transaction', fault: 'handler-outage:call#5', diagnosis: 'Make all steps in one transaction' }],
    kinds: ['redelivery', 'database-outage', 'handler-outage', 'handler-crash', 'handler-pause'],
  },
  {
    ...outbox,
    name: 'outbox-command',
    program: 'orders-program.ts',
    flags: [
      '--init=orders.yaml',
      `--input=${orders.map(post).join(' && ')}`,
      `--reset=${psql(resetOrders)}`,
      `--dump=${psql('select id, customer, cents from orders')}`,
    ],
    kinds: [...outbox.kinds, 'crash'],
  },
  { ...outbox, name: 'outbox-test', program: 'orders-test.ts' },
];

/** @throws if a twin is blamed or lacks a fault, or if a bug is missed or badly diagnosed */
export function checkVerdict({ example, bug, fault }: Attempt, verdict: Verdict): void {
  const text = textOf(verdict);
  if (bug === undefined) {
    assert(verdict.passed, `A correct service was blamed.\n${text}`);
    const needed = fault === undefined ? example.kinds : [kindOf(fault)];
    const lacking = needed.filter((kind) => !verdict.survived.map(kindOf).includes(kind));
    assert(lacking.length === 0, `The service did not get ${lacking.join(', ')}.\n${text}`);
    return;
  }
  assert(!verdict.passed, `The bug was missed.\n${text}`);
  const stories = text.split('\n\n').filter((part) => part.includes('KAFKA_FAULT'));
  const kind = kindOf(bug.fault);
  const fits = (story: string) => story.includes(`${kind}:`) && story.includes(bug.diagnosis);
  assert(stories.some(fits), `No story has the fault ${kind} and "${bug.diagnosis}".\n${text}`);
  const phrases = [bug.diagnosis, ...(bug.otherDiagnoses ?? [])];
  assert(
    stories.every((story) => phrases.some((phrase) => story.includes(phrase))),
    `The service has one bug, but a story does not name it.\n${text}`,
  );
}

export function textOf(verdict: Verdict): string {
  return verdict.passed ? verdict.summary : verdict.message;
}

function kindOf(fault: string): string {
  return fault.split(':')[0]!;
}
