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

// The last ones come first, because they need the longest timeout.
const pairs = examples.toReversed().filter(({ client, bug }) => bug !== undefined && ['kafkajs', '@platformatic/kafka'].includes(client));

const check = async (attempt: Attempt) => checkVerdict(attempt, await exploreInNode(attempt));

test.concurrent('a correct relay survives all faults', () => check({ example: findExample('kafkajs', 'relay'), hasBug: false }));

test.concurrent.each(pairs)('the fault $bug.0 reveals the bug of the example service $service', (example) =>
  check({ example, hasBug: true, fault: example.bug![0] }),
);

test.concurrent.each(pairs)('the bug-free version of $service survives the fault', (example) =>
  check({ example, hasBug: false, fault: example.twinFault ?? example.bug![0] }),
);
