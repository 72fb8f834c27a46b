import { expect, test } from 'vitest';
import type { Standing } from '#protocol/extensions/compare-clusters.ts';
import { mayLeadAlone, yieldsToClaim, yieldsToLateBroker } from './identity-rules.ts';

const member = (id: number) => ({ id, host: `broker-${id}`, port: 9092 });
const standing = (id: number, changes: Partial<Standing>) =>
  ({ ...member(id), sinceMs: 100n, voters: [member(id)], isFounding: false, hasRecords: true, ...changes }) as Standing;

test.each([
  { when: 'it is alone, and its cluster is younger', yields: true },
  {
    when: 'it is older, but the others have several voters',
    own: { sinceMs: 1n },
    sender: { voters: [member(2), member(3)] },
    yields: true,
  },
  { when: 'the claim names another id', claimed: { id: 7 }, yields: false },
  { when: 'the claim names another address', claimed: { port: 1 }, yields: false },
  { when: 'its quorum has several voters', own: { voters: [member(1), member(5)] }, yields: false },
  { when: 'its cluster is older', own: { sinceMs: 1n }, sender: { isFounding: true }, yields: false },
  {
    when: 'it is older, but empty, and founders have waited for it',
    own: { sinceMs: 1n, hasRecords: false },
    sender: { isFounding: true },
    yields: true,
  },
])('a claimed broker gives way ($yields) if $when (C2)', ({ own = {}, sender = {}, claimed = {}, yields }) => {
  expect(yieldsToClaim(standing(1, own), standing(2, { sinceMs: 50n, ...sender }), { ...member(1), ...claimed })).toBe(yields);
});

test.each([
  { late: { sinceMs: 50n }, hasTopics: true, yields: true },
  { late: { sinceMs: 150n }, hasTopics: false, yields: false },
  { late: { sinceMs: 50n, hasRecords: false }, hasTopics: true, yields: false },
  { late: { sinceMs: 50n, hasRecords: false }, hasTopics: false, yields: true },
])('founders give way only to an older cluster that has more to lose: %o', ({ late, hasTopics, yields }) => {
  expect(yieldsToLateBroker(standing(2, { isFounding: true }), standing(1, late), hasTopics)).toBe(yields);
});

test.each([
  { peers: 2, silent: 0, retired: 0, waitedMs: 0, leads: true },
  { peers: 2, silent: 2, retired: 2, waitedMs: 0, leads: true },
  { peers: 2, silent: 2, retired: 1, waitedMs: 1e9, leads: false },
  { peers: 2, silent: 1, retired: 0, waitedMs: 9000, leads: false },
  { peers: 2, silent: 1, retired: 0, waitedMs: 10_000, leads: true },
])('the only voter waits for silent peers that are not retired: %o', ({ leads, ...facts }) => {
  expect(mayLeadAlone(facts)).toBe(leads);
});
