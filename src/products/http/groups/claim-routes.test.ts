import { expect, onTestFinished, test } from 'vitest';
import { TickClock } from '#client/testing.ts';
import { createHttpListener } from '#http';
import { NetworkError, silentLogger } from '#platform';
import { FakeBackend } from '../testing.ts';
import { encodeClaim } from './claim-token.ts';

const claim = encodeClaim({ memberId: 'worker', leader: 1, epoch: 1, ranges: [] });

test.each([
  { path: 'claims?topic=orders', body: undefined, status: 503, retriable: true },
  { path: 'claims/renew', body: { claim }, status: 503, retriable: true },
  { path: 'claims/acknowledge', body: { claim, type: 'accept' }, status: 504, retriable: false },
])('if a broker restarts during POST $path, the status is $status, and retriable is $retriable', async ({ path, body, ...expected }) => {
  const backend = new FakeBackend();
  backend.clock = new TickClock();
  backend.addTopic('orders', 1);
  backend.intercept = ({ api }) => {
    if (api !== 'Metadata') throw new NetworkError('ECONNRESET', 'the connection was lost');
  };
  const listener = createHttpListener({
    backend,
    clock: backend.clock,
    log: silentLogger,
    retryTimeouts: { leaderMs: 50, outcomeMs: 50 },
  });
  onTestFinished(() => listener.close());

  const response = await listener.inject({
    method: 'POST',
    url: `/v1/groups/packers/${path}`,
    headers: { host: 'localhost' },
    ...(body && { payload: body }),
  });

  expect(response.json()).toMatchObject(expected);
});
