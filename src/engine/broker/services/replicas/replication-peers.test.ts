import { expect, test } from 'vitest';
import { NetworkError } from '#platform';
import type { FetchRequestInput } from '#protocol/apis/fetch.ts';
import type { PeerClient } from '#transport';
import type { ControllerChannel } from '../../requests/controller-channel.ts';
import { TestBroker } from '../../testing.ts';
import { createReplicationPeers } from './replication-peers.ts';

test.each([
  { responseMs: 3000, attempts: 2 },
  { responseMs: 25_000, attempts: 5 },
])('a follower gets the response of a slow leader in attempt $attempts, if it takes $responseMs ms', async ({ responseMs, attempts }) => {
  const { image } = await TestBroker.start();
  const send = async (_to: unknown, _api: unknown, _request: unknown, { timeoutMs }: { timeoutMs: number }) => {
    if (timeoutMs < responseMs) throw new NetworkError('ETIMEDOUT', 'no response');
    return { errorCode: 'NONE' };
  };
  const peers = createReplicationPeers({
    client: { send } as unknown as PeerClient,
    channel: {} as ControllerChannel,
    fetchMaxWaitMs: 500,
    socketTimeoutMs: 30_000,
    image: () => image,
  });
  const fetch = () => peers.fetch(2, {} as FetchRequestInput);

  for (let attempt = 1; attempt < attempts; attempt++) await expect(fetch()).rejects.toMatchObject({ code: 'ETIMEDOUT' });

  expect(await fetch()).toEqual({ errorCode: 'NONE' });
});
