import { expect, test } from 'vitest';
import type { InterceptedRequest, Outcome } from '#broker';
import type { Clock } from '#platform';
import { ClientActivity, maxDoubtMs } from './client-activity.ts';

/** What a member with the partitions orders-0 and changelog-0 can do. It never fetches changelog-0. */
function member() {
  let now = 1;
  const clients = new ClientActivity({ monotonic: () => now } as Clock, () => undefined);
  const connection = { isClosedByClient: false, onClose() {} };
  const send = (name: string, request: object, outcome: object) =>
    clients.observe(1, { api: { name }, connection, clientId: 'app', request } as unknown as InterceptedRequest, [], outcome as Outcome);
  const changelog = (fields: object) => ({ topics: [{ name: 'changelog', partitions: [{ partitionIndex: 0, ...fields }] }] });
  const orders = { sessionEpoch: 0, forgottenTopicsData: [], topics: [{ topic: 'orders', partitions: [{ partition: 0 }] }] };
  let isCommitted = false;
  const steps = {
    assign: () => send('SyncGroup', { groupId: 'billing', memberId: 'a' }, { assignment: {} }),
    commit: () => (isCommitted = true),
    lookUp: () => send('ListOffsets', changelog({}), changelog({ errorCode: 'NONE' })),
    failedLookUp: () => send('ListOffsets', changelog({}), changelog({ errorCode: 'NOT_LEADER_OR_FOLLOWER' })),
    slowLookUp: () => send('ListOffsets', changelog({}), new Promise(() => {})),
    fetch: () => send('Fetch', orders, {}),
    idle: () => (now += maxDoubtMs + 1),
  };
  return { steps, hasPaused: () => clients.hasPaused('a', 'changelog-0', ['orders-0', 'changelog-0'], isCommitted) };
}

test.each([
  ['assign lookUp fetch idle fetch', true, 'it knows the position, and keeps fetching others'],
  ['commit assign fetch idle fetch', true, 'a committed offset needs no lookup'],
  ['assign failedLookUp lookUp fetch idle fetch', true, 'the retry has succeeded'],
  ['assign lookUp fetch assign fetch idle fetch', true, 'a cooperative rebalance keeps the position'],
  ['assign fetch idle fetch', false, 'it has yet to look up the position'],
  ['lookUp assign fetch idle fetch', false, 'the lookup was that of an earlier consumer'],
  ['assign lookUp failedLookUp fetch idle fetch', false, 'it has to retry the lookup'],
  ['commit assign lookUp slowLookUp fetch idle fetch', false, 'it waits for another lookup'],
  ['assign lookUp idle idle', false, 'it fetches nothing'],
  ['assign lookUp idle fetch fetch', false, 'it has only begun to fetch'],
  ['assign lookUp fetch idle', false, 'it has stalled'],
  ['assign lookUp fetch idle fetch assign fetch', false, 'it has only begun to fetch its new assignment'],
])('after the steps "%s", a partition that the member does not fetch counts as paused: %s, because %s', (history, expected) => {
  const { steps, hasPaused } = member();

  const verdicts = history.split(' ').map((step, index, all) => {
    steps[step as keyof typeof steps]();
    return index >= all.indexOf('assign') && hasPaused();
  });

  expect(verdicts.at(-1)).toBe(expected);
});
