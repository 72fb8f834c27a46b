import { expect, test } from 'vitest';
import { serveWithinQuotas } from './route-quotas.ts';
import type { RouteContext } from './routes/context.ts';

/** Quotas of a client that must pause for `throttleTimeMs`. Records what is counted. */
function contextWithQuotas(throttleTimeMs: number, isActive = true) {
  const counted: unknown[] = [];
  const quotas = {
    isActive,
    throttleMs: () => throttleTimeMs,
    countBytes: (direction: string, bytes: number) => counted.push([direction, bytes]),
    countBusyTime: () => 0,
  };
  const context = { broker: { quotas }, clock: { monotonic: () => 0 } } as unknown as RouteContext;
  return { context, counted };
}

const client = { clientId: 'http' };
const serve = async () => ({ status: 200, json: '{"é":1}' });

test('an HTTP client above its quota gets status 429 with the time to wait, except on routes for monitoring', async () => {
  const { context } = contextWithQuotas(1500);

  await expect(serveWithinQuotas({ route: '/produce', bodyBytes: 10, client }, context, serve)).rejects.toMatchObject({
    status: 429,
    code: 'THROTTLING_QUOTA_EXCEEDED',
    headers: { 'retry-after': '2' },
  });
  for (const route of ['/metrics', '/healthz', '/readyz'])
    expect(await serveWithinQuotas({ route, bodyBytes: 0, client }, context, serve)).toMatchObject({ status: 200 });
});

test('request bodies count as produced bytes, and responses as fetched bytes', async () => {
  const { context, counted } = contextWithQuotas(0);

  for (const route of ['/produce', '/consume', '/metadata']) await serveWithinQuotas({ route, bodyBytes: 10, client }, context, serve);

  expect(counted).toEqual([
    ['produced', 10],
    ['fetched', 8],
  ]);
});

test('without quotas, nothing is counted', async () => {
  const { context, counted } = contextWithQuotas(1500, false);

  expect(await serveWithinQuotas({ route: '/produce', bodyBytes: 10, client }, context, serve)).toMatchObject({ status: 200 });
  expect(counted).toEqual([]);
});
