import { expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { createHttpListener } from '../server/listener.ts';
import { FakeBackend } from '../testing.ts';
import { goalRoutes } from './goal-routes.ts';

test.each(goalRoutes)('$method $path returns 501 in a gateway, and sends nothing to the cluster', async ({ id, method, path }) => {
  const backend = new FakeBackend();
  backend.broker = undefined;
  const listener = createHttpListener({ backend, clock: backend.clock, log: silentLogger });
  const body = method === 'PUT' && { payload: id === 'changeReplicationFactor' ? { replicationFactor: 2 } : {} };

  const response = await listener.inject({ method, url: path.replace(/\{\w+\}/, '1'), ...body });

  expect([response.statusCode, response.json().detail]).toEqual([501, expect.stringContaining('not available in a gateway')]);
  expect(backend.sent).toEqual([]);
});
