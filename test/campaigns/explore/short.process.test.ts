/** The short form of the campaign. */
import { afterAll, expect, test, vi } from 'vitest';
import { type Attempt, checkVerdict, examples, findExample } from './examples.ts';
import { exploreInNode } from './node/explore.ts';

vi.stubEnv('KAFKAJS_LOG_LEVEL', 'nothing');
vi.stubEnv('KAFKAJS_NO_PARTITIONER_WARNING', '1');
// The explorations mostly wait for timers.
vi.setConfig({ maxConcurrency: 8, testTimeout: 120_000 });

// Concurrent explorations must give the uncaught errors back to the runner.
const listeners = process.rawListeners('uncaughtException');
afterAll(() => expect(process.rawListeners('uncaughtException')).toEqual(listeners));

const pairs = examples.filter(({ client, bug }) => bug !== undefined && ['kafkajs', '@platformatic/kafka'].includes(client));

const check = async (attempt: Attempt) => checkVerdict(attempt, await exploreInNode(attempt));

test.concurrent('a correct relay survives all faults', () => check({ example: findExample('kafkajs', 'relay'), hasBug: false }));

test.concurrent.each(pairs)('$bug.0 shows the bug of $service', (example) => check({ example, hasBug: true, fault: example.bug![0] }));

// No commit of the transactional twin can fail, because kafkajs does not name its member in a transaction (KIP-447).
test.concurrent('a transactional service survives an aborted transaction', () =>
  check({ example: findExample('kafkajs', 'offsets-outside-transaction'), hasBug: false, fault: 'failed-write:invoices#1' }));

test.concurrent.each(
  pairs.filter(({ service }) => service !== 'offsets-outside-transaction'),
)('the twin of $service survives $bug.0', (example) => check({ example, hasBug: false, fault: example.bug![0] }));
