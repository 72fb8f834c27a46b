import type { BrokerServices } from '../../assembly/services.ts';
import { handleFetch } from './fetch.ts';
import { FetchPositions } from './fetch-positions.ts';
import { FetchSessions } from './fetch-sessions.ts';
import { handleListOffsets } from './list-offsets.ts';
import { handleOffsetForLeaderEpoch } from './offset-for-leader-epoch.ts';
import { TestOverrides } from './test-overrides.ts';

/** Handlers that read records and offsets. */
export const fetchHandlers = [handleFetch, handleListOffsets, handleOffsetForLeaderEpoch];

export function createFetch({ clock, configs, random, settings, firstOffsetOf }: BrokerServices) {
  const fetchSessions = new FetchSessions({
    random: random.fork('fetch-sessions'),
    now: () => clock.monotonic(),
    slots: settings.fetchSessionSlots,
    maxPartitions: settings.memory.sessionPartitions,
  });
  return {
    fetchSessions,
    fetchPositions: new FetchPositions(clock),
    testOverrides: new TestOverrides(clock, configs.staticBroker('test.timing.enable'), firstOffsetOf),
  };
}
