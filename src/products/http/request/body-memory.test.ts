import { fastify } from 'fastify';
import { expect, onTestFinished, test } from 'vitest';
import { NodeClock } from '#platform';
import { SimulatedWorld } from '#simulated';
import { anonymous, MemoryBudget, permanentLogin } from '#transport';
import { defaultHttpLimits } from '../server/http-limits.ts';
import { joinResponse, limitBodyMemory } from './body-memory.ts';

test.each([
  { responseBytes: 100_000, status: 200 },
  { responseBytes: 200_000, status: 503 },
])(
  'if memory runs out during a 100 KB request, a response of $responseBytes bytes gets status $status',
  async ({ responseBytes, status }) => {
    const memory = new MemoryBudget(2 ** 25).http;
    const application = fastify();
    onTestFinished(() => application.close());
    application.addHook('onRequest', async (request) => {
      Object.assign(request, { route: { kind: 'json', body: {} }, login: permanentLogin(anonymous) });
    });
    limitBodyMemory(application, { memory, clock: new NodeClock(), limits: defaultHttpLimits });
    application.post('/', async (request) => {
      Object.assign(request, { api: { problems: { contentType: 'text/plain', serialize: String } } });
      memory.add(memory.limitBytes);
      return 'x'.repeat(responseBytes);
    });

    const response = await application.inject({ method: 'POST', url: '/', payload: { schema: 'x'.repeat(100_000) } });

    expect(response.statusCode).toBe(status);
  },
);

test('a long response counts towards the memory budget while it is encoded', async () => {
  const world = new SimulatedWorld({ seed: 1 });
  const memory = new MemoryBudget(2 ** 25).http;
  const parts = ['["', 'é'.repeat(8_000_000), '"]'];

  const response = joinResponse(parts, memory, world.node('broker').platform.clock);

  expect(memory.usedBytes).toBeGreaterThan(16_000_000);
  expect(String(await world.finish(response)) === parts.join('')).toBe(true);
  expect(memory.usedBytes).toBe(0);
});
