import { beforeEach, describe, expect, test } from 'vitest';
import { NodeClock, silentLogger } from '#platform';
import type { BrokerFaults, ClusterControls } from '../cluster-controls.ts';
import { Registries } from '../registry/registries.ts';
import { featuresOf } from '../route/features.ts';
import { createHttpListener, type HttpListener } from '../server/listener.ts';
import { FakeBackend } from '../testing.ts';

const healthy: BrokerFaults = { state: 'running', delayMs: 0, isIsolated: false };

function listen(controls?: ClusterControls, backend = new FakeBackend()): HttpListener {
  return createHttpListener({ backend, clock: new NodeClock(), log: silentLogger, readyWaitMs: 10, controls });
}

async function send(listener: HttpListener, method: 'GET' | 'PUT', url: string, payload?: object) {
  const { statusCode, body } = await listener.inject({ method, url, headers: { host: 'localhost' }, ...(payload && { payload }) });
  return { status: statusCode, body: JSON.parse(body) };
}

test('a broker without a supervisor has no routes that could stop it', async () => {
  const listener = listen();

  expect(await send(listener, 'GET', '/v1/faults')).toMatchObject({ status: 404, body: { code: 'NOT_FOUND' } });
  expect(await send(listener, 'PUT', '/v1/faults/1', { state: 'stopped' })).toMatchObject({ status: 404, body: { code: 'NOT_FOUND' } });
  expect(
    featuresOf({ broker: undefined, acceptsLogins: false, controls: undefined, registries: new Registries(undefined, undefined) }),
  ).not.toContain('faults');
});

describe('the brokers of `up` and startCluster()', () => {
  let brokers: Map<number, BrokerFaults>;
  let controls: ClusterControls;
  beforeEach(() => {
    brokers = new Map([1, 2].map((id) => [id, healthy]));
    controls = {
      list: async () => brokers,
      change: async (id, changes) => void brokers.set(id, { ...brokers.get(id)!, ...changes }),
    };
  });

  test('a broker can be slowed down and isolated, and faults that the request omits stay unchanged', async () => {
    const listener = listen(controls);

    await send(listener, 'PUT', '/v1/faults/2', { delayMs: 200 });
    const response = await send(listener, 'PUT', '/v1/faults/2', { isolated: true });

    expect(response).toEqual({ status: 200, body: { broker: 2, state: 'running', delayMs: 200, isolated: true } });
    expect(brokers.get(2)).toEqual({ state: 'running', delayMs: 200, isIsolated: true });
    expect(featuresOf({ broker: undefined, acceptsLogins: false, controls, registries: new Registries(undefined, undefined) })).toContain(
      'faults',
    );
  });

  test.each([{ state: 'stopped' }, { state: 'paused' }, { isolated: true }])(
    'the last reachable broker rejects the fault %j, because no broker would be left to undo the fault',
    async (change) => {
      brokers.set(1, { ...healthy, state: 'stopped' });

      expect(await send(listen(controls), 'PUT', '/v1/faults/2', change)).toMatchObject({ status: 409, body: { code: 'LAST_BROKER' } });
      expect(brokers.get(2)).toEqual(healthy);
    },
  );

  test('a retired broker that still runs does not allow a stop of the last broker of the cluster', async () => {
    // The metadata has only the brokers 1 to 3.
    brokers.set(1, { ...healthy, state: 'stopped' }).set(4, healthy);

    expect((await send(listen(controls), 'PUT', '/v1/faults/2', { state: 'stopped' })).body.code).toBe('LAST_BROKER');
    expect((await send(listen(controls), 'PUT', '/v1/faults/4', { state: 'stopped' })).status).toBe(200);
  });

  test('a stopped broker cannot be paused', async () => {
    brokers.set(1, { ...healthy, state: 'stopped' });

    expect((await send(listen(controls), 'PUT', '/v1/faults/1', { state: 'paused' })).status).toBe(409);
  });

  test('stopped brokers can be started while the cluster has no controller', async () => {
    const backend = new FakeBackend();
    backend.ready = false;
    brokers.set(1, { ...healthy, state: 'stopped' });

    expect((await send(listen(controls, backend), 'PUT', '/v1/faults/1', { state: 'running' })).status).toBe(200);
    expect(brokers.get(1)).toEqual(healthy);
  });

  test.each([
    ['an unknown broker', 404, '/v1/faults/9', { state: 'stopped' }],
    ['an unknown state', 400, '/v1/faults/1', { state: 'broken' }],
    ['no change', 400, '/v1/faults/1', {}],
    ['a negative delay', 400, '/v1/faults/1', { delayMs: -1 }],
  ])('a request with %s returns %i', async (_, status, url, body) => {
    expect((await send(listen(controls), 'PUT', url, body)).status).toBe(status);
  });
});
