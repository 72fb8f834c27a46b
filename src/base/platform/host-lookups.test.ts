import { expect, test } from 'vitest';
import { SimulatedWorld } from '#simulated';
import { type DnsAnswer, HostLookups } from './host-lookups.ts';

const first = { addresses: ['10.0.0.1'] };
const second = { addresses: ['10.0.0.2'] };

function createLookups() {
  const world = new SimulatedWorld({ seed: 1 });
  const queries: ((answer: DnsAnswer) => void)[] = [];
  const lookups = new HostLookups(world.node('a').platform.clock, (_host, onAnswer) => queries.push(onAnswer));
  return { lookups, queries, pass: (forMs: number) => world.run({ forMs }) };
}

test('concurrent lookups of the same name share one DNS query, and lookups of other names do not wait for that query', () => {
  const { lookups, queries } = createLookups();
  const started = ['kafka-1', 'kafka-1', 'kafka-2'].map((host) => lookups.start(host));

  queries[0]!(first);

  expect(queries).toHaveLength(2);
  expect(started.map(({ answer }) => answer)).toEqual([first, first, undefined]);
});

test('a DNS answer that arrives quickly is used instead of the previous answer', () => {
  const { lookups, queries } = createLookups();
  lookups.start('kafka-1');
  queries[0]!(first);

  const lookup = lookups.start('kafka-1');
  queries[1]!(second);

  expect(lookup.answer).toEqual(second);
});

test.each([
  { previous: [first], ageMs: 29_000, expected: first, because: 'it is recent' },
  { previous: [first], ageMs: 31_000, expected: undefined, because: 'it is too old' },
  { previous: [first, { errorCode: 'ENOTFOUND' }], ageMs: 0, expected: undefined, because: 'the name was removed since' },
])(
  'a slow DNS lookup falls back to the previous answer only if that answer is still valid: $because',
  async ({ previous, ageMs, expected }) => {
    const { lookups, queries, pass } = createLookups();
    for (const answer of previous) {
      lookups.start('kafka-1');
      queries.at(-1)!(answer);
    }
    await pass(ageMs);

    const lookup = lookups.start('kafka-1');
    await pass(200);

    expect(lookup.answer).toEqual(expected);
  },
);

test('a DNS query without an answer fails after 30 s, and an answer that arrives later is cached for the next lookup', async () => {
  const { lookups, queries, pass } = createLookups();
  const lookup = lookups.start('kafka-1');

  await pass(31_000);
  queries[0]!(first);
  const next = lookups.start('kafka-1');
  await pass(200);

  expect(lookup.answer).toEqual({ errorCode: 'EAI_AGAIN' });
  expect(next.answer).toEqual(first);
});
