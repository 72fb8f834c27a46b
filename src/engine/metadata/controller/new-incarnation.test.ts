import { expect, test } from 'vitest';
import type { BrokerRegistrationRequest } from '#protocol/apis/broker-registration.ts';
import type { BrokerImage } from '../image/image.ts';
import { hasStaleDirectory } from './new-incarnation.ts';

test.each([
  { storedBrokerEpoch: 20n, laterIncarnationIds: ['next'], isStale: false, because: 'it has the epoch of the last registration' },
  { storedBrokerEpoch: 0n, laterIncarnationIds: ['next'], isStale: true, because: 'it is from before the first registration' },
  { storedBrokerEpoch: 10n, laterIncarnationIds: ['next'], isStale: true, because: 'it is from before the last registration' },
  {
    storedBrokerEpoch: 10n,
    laterIncarnationIds: ['last', 'next'],
    isStale: false,
    because: 'the last run crashed before it stored its epoch',
  },
])('a data directory has isStale=$isStale if $because', ({ storedBrokerEpoch, laterIncarnationIds, isStale }) => {
  const known = { epoch: 20n, incarnationId: 'last', directories: ['disk'] } as unknown as BrokerImage;
  const request = { previousBrokerEpoch: -1n, storedBrokerEpoch, laterIncarnationIds, logDirs: ['disk'] } as BrokerRegistrationRequest;

  expect(hasStaleDirectory(known, request)).toBe(isStale);
});
