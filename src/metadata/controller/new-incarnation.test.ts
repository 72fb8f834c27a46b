import { expect, test } from 'vitest';
import type { BrokerRegistrationRequest } from '#protocol/apis/broker-registration.ts';
import type { BrokerImage } from '../image/image.ts';
import { hasOlderCopy } from './new-incarnation.ts';

test.each([
  { storedBrokerEpoch: 20n, laterIncarnationIds: ['next'], isOlder: false, because: 'it has the epoch of the last registration' },
  { storedBrokerEpoch: 0n, laterIncarnationIds: ['next'], isOlder: true, because: 'it is from before the first registration' },
  { storedBrokerEpoch: 10n, laterIncarnationIds: ['next'], isOlder: true, because: 'it is from before the last registration' },
  {
    storedBrokerEpoch: 10n,
    laterIncarnationIds: ['last', 'next'],
    isOlder: false,
    because: 'the last run crashed before it stored its epoch',
  },
])('a data directory is an older copy: $isOlder, because $because', ({ storedBrokerEpoch, laterIncarnationIds, isOlder }) => {
  const known = { epoch: 20n, incarnationId: 'last', directories: ['disk'] } as unknown as BrokerImage;
  const request = { previousBrokerEpoch: -1n, storedBrokerEpoch, laterIncarnationIds, logDirs: ['disk'] } as BrokerRegistrationRequest;

  expect(hasOlderCopy(known, request)).toBe(isOlder);
});
