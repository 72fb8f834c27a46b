import { expect, test } from 'vitest';
import { NetworkError, sleep } from '#platform';
import { decodeRequest, decodeRequestHeader, encodeResponse } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { SimulatedWorld } from '#simulated';
import { BrokerClient } from './broker-client.ts';
import { type ClientConnection, KafkaServer } from './index.ts';

const seeds = Array.from({ length: 30 }, (_, seed) => seed);
const serverAddress = { host: 'broker', port: 9092 };

test.each(seeds)(
  'seed %i: despite network faults and restarts, every request gets its own response or an error, and runs at most once',
  async (seed) => {
    const { responses, handled, outcomes } = await runRequests(seed, { isCalm: false });

    expect(outcomes.succeeded + outcomes.notSent + outcomes.unknown).toBe(300);
    expect(outcomes.succeeded).toBeGreaterThan(0);
    for (const [id, response] of responses) expect(response).toBe(id);
    const ids = handled.map(({ id }) => id);
    expect(new Set(ids).size).toBe(ids.length);
    for (const id of responses.keys()) expect(ids).toContain(id);
    for (const id of outcomes.notSentIds) expect(ids).not.toContain(id);
    // Requests on a broken connection may arrive after requests on the next connection. The order is guaranteed only within a connection.
    for (const port of new Set(handled.map(({ callerPort }) => callerPort))) {
      const onOne = handled.filter(({ callerPort }) => callerPort === port).map(({ id }) => id);
      expect(onOne).toEqual(onOne.toSorted((left, right) => left - right));
    }
  },
);

test('without network faults, every request gets a response', async () => {
  expect((await runRequests(1, { isCalm: true })).outcomes).toMatchObject({ succeeded: 300, notSent: 0, unknown: 0 });
});

test('two runs with the same seed have the same events', async () => {
  const [first, second, other] = [
    await runRequests(5, { isCalm: false }),
    await runRequests(5, { isCalm: false }),
    await runRequests(6, { isCalm: false }),
  ];

  expect(second).toEqual(first);
  expect(other.digest).not.toBe(first.digest);
});

test('an idle client and server cause about one simulated event per second', async () => {
  const world = new SimulatedWorld({ seed: 1 });
  await startServer(world, []);
  const { clock, log, network } = world.node('client').platform;
  const client = new BrokerClient({ network, clock, log, clientId: 'tests' });
  await world.finish(client.send(serverAddress, heartbeat, { groupId: 'g', generationId: 1, memberId: 'm' }));
  const before = world.eventCount;

  await world.run({ forMs: 600_000 });

  expect(world.eventCount - before).toBeLessThan(650);
});

test('a request to a server that has lost power times out, and the client reconnects after the server restarts', async () => {
  const world = new SimulatedWorld({ seed: 2 });
  await startServer(world, []);
  const { clock, log, network } = world.node('client').platform;
  const client = new BrokerClient({ network, clock, log, clientId: 'tests', requestTimeoutMs: 2_000 });
  const beat = (): Promise<unknown> => client.send(serverAddress, heartbeat, { groupId: 'g', generationId: 1, memberId: 'm' });
  await world.finish(beat());

  world.node('broker').cutPower('strict');
  const began = world.nowMs;
  await expect(world.finish(beat())).rejects.toMatchObject({ code: 'ETIMEDOUT' });
  expect(world.nowMs - began).toBeLessThan(2_050);
  await startServer(world, []);

  expect(await world.finish(beat())).toMatchObject({ throttleTimeMs: 1 });
});

interface HandledRequest {
  id: number;
  callerPort: number;
}

/** Sends 300 requests to a server in a simulated network, with network faults unless `isCalm` is set. */
async function runRequests(seed: number, { isCalm }: { isCalm: boolean }) {
  const world = new SimulatedWorld({ seed });
  const random = world.random.fork('script');
  const handled: HandledRequest[] = [];
  await startServer(world, handled);
  if (!isCalm) world.network.setConditions({ lossProbability: 0.02, splitProbability: 0.5, resetProbability: 0.005, meanExtraDelayMs: 5 });

  const { clock, log, network, random: clientRandom } = world.node('client').platform;
  const client = new BrokerClient({ network, clock, log, clientId: 'tests', requestTimeoutMs: 3_000, random: clientRandom });
  const responses = new Map<number, number>();
  const outcomes = { succeeded: 0, notSent: 0, unknown: 0, notSentIds: [] as number[] };
  const sendAll = async (): Promise<void> => {
    const pending: Promise<void>[] = [];
    for (let id = 1; id <= 300; id++) {
      const sent = client.send(serverAddress, heartbeat, { groupId: 'g', generationId: id, memberId: 'x'.repeat(random.below(3000)) });
      pending.push(
        sent.then(
          (response) => {
            responses.set(id, response.throttleTimeMs);
            outcomes.succeeded += 1;
          },
          (error) => {
            if (!(error instanceof NetworkError)) throw error;
            if (error.code === 'ECONNREFUSED') {
              outcomes.notSent += 1;
              outcomes.notSentIds.push(id);
            } else outcomes.unknown += 1;
          },
        ),
      );
      if (random.below(4) === 0) await sleep(clock, random.below(200));
    }
    await Promise.all(pending);
  };
  if (!isCalm) {
    world.after(1_000 + random.below(3_000), () => world.network.cut('client', 'broker', 'one-way'));
    world.after(5_000 + random.below(1_000), () => world.network.healAll());
    world.after(random.below(8_000), () => world.network.reset('client', 'broker'));
    world.after(4_000 + random.below(4_000), () => {
      world.node('broker').kill();
      void startServer(world, handled);
    });
  }
  await world.finish(sendAll(), 600_000);
  return { responses, handled, outcomes, digest: world.digest };
}

/** Starts a broker that responds to each Heartbeat with its generation id, after a delay. */
async function startServer(world: SimulatedWorld, handled: HandledRequest[]): Promise<void> {
  const { clock, log, network, random } = world.node('broker').platform;
  const onRequest = async (frame: Buffer, connection: ClientConnection): Promise<Buffer[]> => {
    const { apiKey, apiVersion, correlationId, bodyOffset } = decodeRequestHeader(frame);
    if (apiKey === apiVersions.key) {
      const apiKeys = [{ apiKey: heartbeat.key, minVersion: 0, maxVersion: 4 }];
      return encodeResponse(apiVersions, apiVersion, correlationId, { errorCode: 'NONE', apiKeys });
    }
    const { generationId } = decodeRequest(heartbeat, apiVersion, frame, bodyOffset);
    handled.push({ id: generationId, callerPort: connection.remote.port });
    if (random.below(3) > 0) await sleep(clock, random.below(20));
    return encodeResponse(heartbeat, apiVersion, correlationId, { errorCode: 'NONE', throttleTimeMs: generationId });
  };
  await KafkaServer.listen({ network, clock, log, hosts: ['0.0.0.0'], port: 9092, onRequest });
}
