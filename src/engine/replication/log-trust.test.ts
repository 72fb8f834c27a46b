import { expect, test } from 'vitest';
import { type Divergence, LogTrust, resolveDivergence } from './log-trust.ts';

const electedAt = { lastEpoch: 3, logEndOffset: 10n };
const events: Record<string, (trust: LogTrust) => unknown> = {
  leads: (trust) => trust.startLeading(electedAt),
  'commits old records': (trust) => trust.noteCommit(10n),
  commits: (trust) => trust.noteCommit(11n),
  resigns: (trust) => trust.stopLeading(5, 12n),
  follows: (trust) => trust.startFollowing(5, true, 8n),
  lags: (trust) => trust.startFollowing(5, false, 8n),
  'hears nothing': (trust) => trust.stopFollowing(5, 'none'),
  reaches: (trust) => trust.stopFollowing(5, 'reached'),
  'catches up': (trust) => trust.stopFollowing(5, 'caught up'),
  'matches an empty log': (trust) => trust.stopFollowing(5, 'caught up', true),
};

function after(story: string): LogTrust {
  const trust = new LogTrust(true);
  for (const event of story.split(', ')) events[event]!(trust);
  return trust;
}

test.each([
  ['follows, hears nothing', 'uncompared'],
  ['follows, reaches', 'unverified'],
  ['follows, catches up', 'verified'],
  ['follows, matches an empty log, leads', 'unverified leader'],
  ['follows, reaches, lags, catches up', 'verified'],
  ['follows, catches up, follows, reaches', 'verified'],
  ['follows, catches up, lags', 'unverified'],
  ['follows, catches up, leads', 'verified'],
  ['follows, reaches, leads', 'unverified leader'],
  ['leads, commits old records', 'unverified leader'],
  ['leads, resigns', 'unverified'],
  ['leads, commits, resigns', 'verified'],
])('after the events "%s", a log from an earlier run has the state "%s"', (story, state) => {
  expect(after(story).state).toBe(state);
});

test('an empty log starts as unverified, and a leader must resign before it can become a follower', () => {
  expect(new LogTrust(false).state).toBe('unverified');
  expect(() => after('leads, follows')).toThrow('must resign');
  expect(() => after('leads, reaches')).toThrow('C1');
});

test.each([
  ['leads', 9, electedAt],
  ['leads, commits', 4, undefined],
  ['follows, reaches, leads', 4, electedAt],
  ['follows, reaches, leads', 5, undefined],
  ['follows, reaches, leads, resigns, leads', 5, undefined],
])(
  'after the events "%s", a follower with last epoch %i must pass %o to replace the leader (undefined: it never can)',
  (story, epoch, position) => {
    expect(after(story).positionToBeat(epoch)).toEqual(position);
  },
);

test.each([
  ['leads, resigns', 6, false, 12n],
  ['leads, resigns', 7, true, undefined],
  ['follows, catches up', 6, true, 8n],
  ['follows, catches up', 6, false, undefined],
  ['follows, reaches', 6, true, undefined],
])(
  'after the events "%s", a replica that follows in epoch %i (in sync: %s) knows that offsets from %s on are uncommitted',
  (story, epoch, isInSync, offset) => {
    expect(after(story).startFollowing(epoch, isInSync, 8n)).toBe(offset);
  },
);

test.each<[Partial<Divergence>, string, boolean?]>([
  [{}, 'truncate', true],
  [{ uncommittedFrom: 10n, mayTakeOver: true }, 'truncate', false],
  [{ uncommittedFrom: 11n }, 'truncate', true],
  [{ mayTakeOver: true }, 'ask again'],
  [{ mayTakeOver: true, isInGap: true }, 'truncate', true],
  [{ highWatermark: 11n }, 'refuse'],
  [{ highWatermark: 11n, isLossAccepted: true, mayTakeOver: true }, 'truncate', true],
  [{ highWatermark: 11n, isInGap: true }, 'copy again', true],
  [{ highWatermark: 11n, isInGap: true, isCompacted: true }, 'copy again', false],
])('if a follower’s log diverges at offset 10 under the conditions %o, its action is "%s"', (changes, action, quarantines) => {
  const flags = { isInGap: false, isCompacted: false, isLossAccepted: false, mayTakeOver: false };

  expect(resolveDivergence({ offset: 10n, highWatermark: 10n, uncommittedFrom: undefined, ...flags, ...changes })).toEqual({
    action,
    quarantines,
  });
});
