import { describe, expect, test } from 'vitest';
import { NetworkError } from '#platform';
import { allocateProducerIds } from '#protocol/apis/allocate-producer-ids.ts';
import { SimulatedWorld } from '#simulated';
import { BrokerClient, type Peer, type PeerClient } from '#transport';
import { ControllerChannel } from './controller-channel.ts';

const firstController: Peer = { id: 1, address: { host: 'first', port: 1 } };
const secondController: Peer = { id: 2, address: { host: 'second', port: 2 } };
const producerIdsResponse = { throttleTimeMs: 0, errorCode: 'NONE', producerIdStart: 5n, producerIdLen: 1 } as const;
const notControllerResponse = { ...producerIdsResponse, errorCode: 'NOT_CONTROLLER' } as const;

/** Creates a ControllerChannel and a fake controller. The controller returns these responses in order, and repeats the last response. */
function startChannel(responses: readonly (object | Error)[], where: () => Peer | undefined = () => firstController) {
  const world = new SimulatedWorld({ seed: 1 });
  const { clock } = world.node('broker').platform;
  const sent: { to: string; timeoutMs: number; at: number }[] = [];
  const client = {
    send: async (to: Peer, _api: unknown, _request: unknown, options: { timeoutMs: number }) => {
      sent.push({ to: to.address.host, timeoutMs: options.timeoutMs, at: world.nowMs });
      const result = responses[Math.min(sent.length, responses.length) - 1];
      if (result instanceof Error) throw result;
      return result;
    },
  } as unknown as PeerClient;
  const channel = new ControllerChannel({ client, clock, finder: { controller: where } });
  const sendRequest = (timeoutMs: number) =>
    world.finish(channel.send(allocateProducerIds, { brokerId: 1, brokerEpoch: 1n }, { timeoutMs, refusal: (result) => result.errorCode }));
  return { world, sent, sendRequest, channel };
}

describe('Requests to the controller', () => {
  test('a request to the controller is sent once if the controller is known', async () => {
    const { sent, sendRequest } = startChannel([producerIdsResponse]);

    expect(await sendRequest(1000)).toEqual(producerIdsResponse);
    expect(sent).toEqual([{ to: 'first', timeoutMs: 1000, at: 0 }]);
  });

  test('a request is retried at the new controller after NOT_CONTROLLER', async () => {
    let known = firstController;
    const { sent, sendRequest } = startChannel([notControllerResponse, notControllerResponse, producerIdsResponse], () => {
      const now = known;
      known = secondController;
      return now;
    });

    expect(await sendRequest(1000)).toEqual(producerIdsResponse);
    expect(sent.map(({ to }) => to)).toEqual(['first', 'second', 'second']);
  });

  test('a request to the controller waits for the election of a controller', async () => {
    const { world, sent, sendRequest } = startChannel([producerIdsResponse], () => (world.nowMs < 500 ? undefined : firstController));

    expect(await sendRequest(1000)).toEqual(producerIdsResponse);
    expect(sent[0]!.at).toBeGreaterThanOrEqual(500);
    expect(sent[0]!.timeoutMs).toBeLessThanOrEqual(500);
  });

  test('a request fails after findTimeoutMs if there is no controller, but after timeoutMs if the controller does not respond', async () => {
    const { world, channel } = startChannel([producerIdsResponse], () => undefined);
    const looking = channel.send(allocateProducerIds, { brokerId: 1, brokerEpoch: 1n }, { timeoutMs: 30_000, findTimeoutMs: 500 });
    await expect(world.finish(looking)).rejects.toMatchObject({ errorName: 'NOT_CONTROLLER' });
    expect(world.nowMs).toBeLessThanOrEqual(500);

    const there = startChannel([producerIdsResponse]);
    await there.world.finish(
      there.channel.send(allocateProducerIds, { brokerId: 1, brokerEpoch: 1n }, { timeoutMs: 30_000, findTimeoutMs: 500 }),
    );
    expect(there.sent).toEqual([{ to: 'first', timeoutMs: 30_000, at: 0 }]);
  });

  test('a request that waits for a connection to a vanished controller goes to the next one as soon as it is known', async () => {
    const world = new SimulatedWorld({ seed: 1 });
    const { platform } = world.node('broker');
    world.node('first');
    world.network.isolate('first');
    const dialled = Promise.withResolvers<number>();
    await world.node('second').platform.network.listen({ hosts: ['second'], port: 2 }, () => dialled.resolve(world.nowMs));
    const client = new BrokerClient({ ...platform, clientId: 'broker' });
    const finder = { controller: () => (world.nowMs < 500 ? firstController : secondController) };
    const channel = new ControllerChannel({ client, clock: platform.clock, finder });

    channel.send(allocateProducerIds, { brokerId: 1, brokerEpoch: 1n }).catch(() => {});

    expect(await world.finish(dialled.promise)).toBeLessThan(600);
  });

  test('a request to the controller is retried if the connection was refused', async () => {
    const { sendRequest, sent } = startChannel([new NetworkError('ECONNREFUSED', 'no'), producerIdsResponse]);

    expect(await sendRequest(1000)).toEqual(producerIdsResponse);
    expect(sent).toHaveLength(2);
  });

  test.each(['ECONNRESET', 'ETIMEDOUT'])(
    'a request to the controller is not retried after %s, because it may have taken effect',
    async (code) => {
      const { sendRequest, sent } = startChannel([new NetworkError(code, 'lost'), producerIdsResponse]);

      await expect(sendRequest(1000)).rejects.toMatchObject({ code });
      expect(sent).toHaveLength(1);
    },
  );

  test.each([
    { what: 'the controller is unknown', responses: [producerIdsResponse], where: (): Peer | undefined => undefined },
    { what: 'brokers return NOT_CONTROLLER', responses: [notControllerResponse], where: () => firstController },
    { what: 'the controller refuses connections', responses: [new NetworkError('ECONNREFUSED', 'no')], where: () => firstController },
  ])('a request to the controller fails at its deadline with a reason if $what', async ({ responses, where }) => {
    const { world, sendRequest } = startChannel(responses, where);

    await expect(sendRequest(1000)).rejects.toMatchObject({ errorName: 'NOT_CONTROLLER', message: expect.stringContaining('majority') });
    expect(world.nowMs).toBeLessThanOrEqual(1000);
  });
});
