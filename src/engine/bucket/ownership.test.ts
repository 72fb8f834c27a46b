import { describe, expect, test } from 'vitest';
import { leaseMsOf, OwnerLease, type OwnerState, SuccessorWait, takeOverDelayMs } from './ownership.ts';

const idleIntervalMs = 60_000;
const head = { sequence: 1, isReleased: false, idleIntervalMs };

/** From one second up to another one. */
type Period = readonly [number, number];
const isIn = (second: number, period: Period | undefined) => period !== undefined && second >= period[0] && second < period[1];

describe('a successor (B16)', () => {
  test.each<{ when: string; expected: number; outage?: Period; pause?: Period; entryAt?: number; releaseAt?: number }>([
    { when: 'the owner is silent', expected: 150 },
    { when: 'the owner writes once more', entryAt: 100, expected: 250 },
    { when: 'the owner releases the prefix', releaseAt: 20, expected: 20 },
    { when: 'its first writes fail', outage: [0, 200], expected: 350 },
    { when: 'one later write fails', outage: [135, 136], expected: 286 },
    { when: 'it is paused for a moment', pause: [30, 50], expected: 150 },
    { when: 'it is paused for long', pause: [30, 200], expected: 350 },
  ])('takes over after $expected s if $when', ({ expected, outage, pause, entryAt = Infinity, releaseAt = Infinity }) => {
    const wait = new SuccessorWait();

    const takesOver = (_: unknown, second: number) => {
      const now = second * 1000;
      if (isIn(second, pause)) return false;
      if (wait.isAnnouncementDue(now, idleIntervalMs)) {
        if (isIn(second, outage)) wait.restart();
        else wait.recordAnnouncement(now, idleIntervalMs);
      }
      const newest = { ...head, sequence: second < entryAt ? 1 : 2, isReleased: second >= releaseAt };
      return wait.remainingMs(now, { head: newest, unknownSequence: 0 }) === 0;
    };

    expect(Array.from({ length: 600 }).findIndex(takesOver)).toBe(expected);
  });
});

describe('an owner (B17)', () => {
  interface Story {
    readonly successor?: Period;
    readonly noWrites?: Period;
    readonly noReads?: Period;
    readonly pause?: Period;
  }

  /** Runs an idle owner for 1,000 s. @returns the second at which each state begins */
  function run({ successor, noWrites, noReads, pause }: Story): Record<number, OwnerState> {
    const lease = new OwnerLease(0, idleIntervalMs);
    const changes: Record<number, OwnerState> = {};
    let sign: string | undefined;
    for (let second = 0; second < 1000; second++) {
      const now = second * 1000;
      if (isIn(second, successor) && !isIn(second, noWrites)) sign = String(second);
      if (isIn(second, pause)) continue;
      if (lease.state(now) !== (Object.values(changes).at(-1) ?? 'uncontested')) changes[second] = lease.state(now);
      if ((second % 60 === 0 || lease.isRenewalDue(now)) && !isIn(second, noWrites)) lease.renew(now, now + leaseMsOf(head));
      if (lease.startCheck(now) === undefined) continue;
      if (isIn(second, noReads)) lease.failCheck(now);
      else lease.finishCheck(now, now, sign);
    }
    return changes;
  }

  test.each<Story & { does: string; expected: Record<number, OwnerState> }>([
    { does: 'ignores an outage without a successor', noWrites: [10, 900], noReads: [10, 900], expected: {} },
    { does: 'keeps its lease beside a successor', successor: [10, 1000], expected: { 31: 'contested' } },
    { does: 'forgets a successor that is gone', successor: [10, 20], expected: { 31: 'contested', 181: 'uncontested' } },
    {
      does: 'stops during an outage beside a successor, and resumes',
      successor: [10, 1000],
      noWrites: [70, 500],
      expected: { 31: 'contested', 180: 'lapsed', 501: 'contested' },
    },
    {
      does: 'lets an announcement expire only while the bucket works',
      successor: [10, 20],
      noWrites: [70, 510],
      expected: { 31: 'contested', 180: 'lapsed', 511: 'contested', 661: 'uncontested' },
    },
    { does: 'ignores a short pause', pause: [10, 50], expected: {} },
    { does: 'checks after a long pause', pause: [10, 200], expected: { 200: 'checking', 201: 'uncontested' } },
    { does: 'resumes if that check fails', pause: [10, 200], noReads: [10, 900], expected: { 200: 'checking', 205: 'uncontested' } },
    {
      does: 'needs a new lease if the second attempt of that check finds a successor',
      pause: [10, 200],
      successor: [20, 1000],
      noReads: [200, 201],
      expected: { 200: 'checking', 202: 'lapsed', 203: 'contested' },
    },
  ])('$does', ({ expected, ...story }) => {
    expect(run(story)).toEqual(expected);
  });

  test('the owner lease ignores a check for a successor if the process was paused during that check', () => {
    const lease = new OwnerLease(0, idleIntervalMs);
    lease.startCheck(0);

    lease.finishCheck(200_000, 0, undefined);

    expect([lease.state(200_000), lease.startCheck(200_000)]).toEqual(['checking', 'thorough']);
  });

  test('reports that it cannot detect a successor while a check has been pending for 5 s or longer', () => {
    const lease = new OwnerLease(0, idleIntervalMs);
    lease.startCheck(0);
    expect([lease.isBlind(4999), lease.isBlind(5000)]).toEqual([false, true]);

    lease.finishCheck(6000, 0, undefined);

    expect(lease.isBlind(6000)).toBe(false);
  });

  test.each([
    { recorded: 'uncontested', sign: undefined, expected: 'uncontested' },
    { recorded: 'uncontested', sign: 'a', expected: 'lapsed' },
    { recorded: 'contested', sign: undefined, expected: 'lapsed' },
    { recorded: 'displaced', sign: undefined, expected: 'displaced' },
  ] as const)('starts $expected if the metadata says $recorded, and the announcement is $sign', ({ recorded, sign, expected }) => {
    const lease = new OwnerLease(0, idleIntervalMs, sign);

    lease.configure(0, recorded, idleIntervalMs);

    expect(lease.state(0)).toBe(expected);
  });

  test('has a lease that ends 30 s before a successor may take over, and has no lease after it releases the prefix', () => {
    expect([takeOverDelayMs(head) - leaseMsOf(head), leaseMsOf({ ...head, isReleased: true })]).toEqual([30_000, 0]);
  });
});
