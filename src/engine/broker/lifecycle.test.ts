import { describe, expect, test } from 'vitest';
import { NetworkError, silentLogger } from '#platform';
import { KafkaError } from '#protocol';
import { SimulatedWorld } from '#simulated';
import type { ControllerChannel } from './requests/controller-channel.ts';
import { BrokerLifecycle } from './services/membership/lifecycle.ts';

const heartbeatIntervalMs = 2000;

interface ReceivedRequest {
  at: number;
  brokerEpoch: bigint;
  currentMetadataOffset: bigint;
  wantFence: boolean;
  wantShutDown: boolean;
  cordonedLogDirs: string[];
}

/** Runs a BrokerLifecycle with a fake controller. */
class LifecycleTest {
  isRetired = false;
  readonly world = new SimulatedWorld({ seed: 1 });
  readonly registrations: { at: number; request: Record<string, unknown> }[] = [];
  readonly beats: ReceivedRequest[] = [];
  readonly warnings: string[] = [];
  applied = 10n;
  disk = { cordonedLogDirs: [] as string[], wantsFence: false, measureSyncMs: () => -1 };
  readonly fencedAt: number[] = [];
  clusterId: string | undefined = 'cluster';
  register: () => object | Error = () => ({ errorCode: 'NONE', brokerEpoch: BigInt(100 + this.registrations.length) });
  beat: (beat: ReceivedRequest) => object | Error | Promise<object> = (beat) => ({
    errorCode: 'NONE',
    isCaughtUp: true,
    isFenced: beat.currentMetadataOffset < 10n,
    shouldShutDown: beat.wantShutDown,
  });
  readonly lifecycle: BrokerLifecycle;

  constructor() {
    const channel = {
      send: async ({ name }: { name: string }, request: Record<string, unknown>) => {
        const at = this.world.nowMs;
        let result: object | Error;
        if (name === 'BrokerRegistration') {
          this.registrations.push({ at, request });
          result = this.register();
        } else {
          const beat = { at, ...request } as unknown as ReceivedRequest;
          this.beats.push(beat);
          result = await this.beat(beat);
        }
        if (result instanceof Error) throw result;
        return result;
      },
    } as unknown as ControllerChannel;
    this.lifecycle = new BrokerLifecycle({
      nodeId: 1,
      incarnationId: 'aW5jYXJuYXRpb24taW5jYQ',
      directoryId: 'ZGlyZWN0b3J5LWRpcmVjdA',
      clusterId: () => this.clusterId,
      endpoints: [{ name: 'PLAINTEXT', host: 'localhost', port: 8080, securityProtocol: 0 }],
      rack: 'a',
      mayVote: true,
      lostPartitions: [],
      logPositions: () => [],
      unreachableLeaders: () => [],
      damageChanges: () => [],
      isRetired: () => this.isRetired,
      features: [{ name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 33 }],
      previousBrokerEpoch: 42n,
      heartbeatIntervalMs,
      sessionTimeoutMs: 9000,
      channel,
      clock: this.world.node('broker').platform.clock,
      log: { ...silentLogger, warn: (_fields: object, message: string) => void this.warnings.push(message) },
      appliedOffset: () => this.applied,
      disk: this.disk,
      onFenced: () => void this.fencedAt.push(this.world.nowMs),
      onRegister: () => {},
      onRegistered: () => {},
      storedBrokerEpoch: -1n,
      laterIncarnationIds: [],
    });
  }

  static async running(): Promise<LifecycleTest> {
    const world = new LifecycleTest();
    world.lifecycle.start();
    await world.world.finish(world.lifecycle.whenRunning());
    return world;
  }

  pass(ms: number) {
    return this.world.run({ forMs: ms });
  }
}

describe('Broker startup', () => {
  test('a retired broker registers once, and again only after its retirement is cancelled', async () => {
    const world = new LifecycleTest();
    const accept = world.register;
    world.isRetired = true;
    world.register = () => ({ errorCode: 'POLICY_VIOLATION' });
    world.lifecycle.start();

    await world.pass(30_000);
    expect([world.registrations.length, world.lifecycle.notRunningReason]).toEqual([1, expect.stringContaining('broker 1 is retired')]);

    world.isRetired = false;
    world.register = accept;
    await world.pass(2 * heartbeatIntervalMs);
    expect(world.lifecycle.isRunning).toBe(true);
  });

  test('a starting broker registers, and is unfenced when its heartbeats show that it has applied the metadata log', async () => {
    const world = new LifecycleTest();
    world.applied = 3n;
    world.lifecycle.start();
    await world.pass(10);

    expect(world.registrations[0]!.request).toMatchObject({
      brokerId: 1,
      clusterId: 'cluster',
      rack: 'a',
      listeners: [{ name: 'PLAINTEXT', host: 'localhost', port: 8080, securityProtocol: 0 }],
      logDirs: ['ZGlyZWN0b3J5LWRpcmVjdA'],
      previousBrokerEpoch: 42n,
    });
    expect([world.lifecycle.brokerEpoch, world.lifecycle.isRunning, world.beats[0]]).toMatchObject([
      101n,
      false,
      { brokerEpoch: 101n, currentMetadataOffset: 3n },
    ]);

    world.applied = 10n;
    world.lifecycle.sendHeartbeatNow();
    await world.pass(10);
    expect(world.lifecycle.isRunning).toBe(true);
    await world.world.finish(world.lifecycle.whenRunning());
  });

  test('a broker that has caught up, but must wait for other brokers, sends frequent heartbeats until it is unfenced', async () => {
    const world = new LifecycleTest();
    const good = world.beat;
    world.beat = () => ({ errorCode: 'NONE', isCaughtUp: true, isFenced: true, shouldShutDown: false });
    world.lifecycle.start();
    await world.pass(500);
    expect(world.lifecycle.isRunning).toBe(false);

    world.beat = good;
    await world.pass(60);

    expect(world.lifecycle.isRunning).toBe(true);
  });

  test('a starting broker registers as soon as the cluster is formed', async () => {
    const world = new LifecycleTest();
    world.clusterId = undefined;
    world.lifecycle.start();
    await world.pass(5000);
    expect(world.registrations).toEqual([]);

    world.clusterId = 'cluster';
    await world.pass(100);
    expect(world.lifecycle.isRunning).toBe(true);
  });

  test.each([
    { result: () => ({ errorCode: 'DUPLICATE_BROKER_REGISTRATION', brokerEpoch: -1n }), what: 'rejects it' },
    { result: () => new NetworkError('ETIMEDOUT', 'late'), what: 'does not respond' },
    { result: () => new KafkaError('NOT_CONTROLLER'), what: 'is not found' },
  ])('a starting broker retries its registration with backoff while the controller $what', async ({ result }) => {
    const world = new LifecycleTest();
    const good = world.register;
    world.register = result;
    world.lifecycle.start();
    await world.pass(20_000);

    const pauses = world.registrations.map(({ at }, i) => at - (world.registrations[i - 1]?.at ?? 0)).slice(1);
    expect(pauses[0]).toBeLessThanOrEqual(60);
    expect(Math.max(...pauses)).toBeLessThanOrEqual(heartbeatIntervalMs);
    expect(pauses.at(-1)).toBeGreaterThan(1000);
    expect(world.lifecycle.isRunning).toBe(false);

    world.register = good;
    await world.pass(heartbeatIntervalMs + 10);
    expect(world.lifecycle.isRunning).toBe(true);
  });

  test('a starting broker logs once a minute that another broker uses its broker id', async () => {
    const world = new LifecycleTest();
    world.register = () => ({ errorCode: 'DUPLICATE_BROKER_REGISTRATION', brokerEpoch: -1n });
    world.lifecycle.start();
    await world.pass(30_000);

    expect(world.lifecycle.notRunningReason).toContain('another broker with the id 1');
    expect(world.warnings).toEqual([expect.stringContaining('another broker with the id 1')]);
    await world.pass(60_000);
    expect(world.warnings).toHaveLength(2);
  });

  test('a broker that does not support the feature levels of the cluster names the fix', async () => {
    const world = new LifecycleTest();
    world.register = () => ({ errorCode: 'UNSUPPORTED_VERSION', brokerEpoch: -1n });
    world.lifecycle.start();
    await world.pass(100);

    expect(world.lifecycle.notRunningReason).toContain('start this broker with the version that the other brokers run');
  });
});

describe('Heartbeats of an unfenced broker', () => {
  test('an unfenced broker sends heartbeats at the configured interval', async () => {
    const world = await LifecycleTest.running();
    const before = world.beats.length;

    await world.pass(10 * heartbeatIntervalMs + 10);

    expect(world.beats.length - before).toBe(10);
  });

  test('a broker sends a heartbeat as soon as it has applied new metadata', async () => {
    const world = await LifecycleTest.running();
    const before = world.world.nowMs;

    world.applied = 77n;
    world.lifecycle.sendHeartbeatNow();
    await world.pass(5);

    expect(world.beats.at(-1)).toMatchObject({ currentMetadataOffset: 77n });
    expect(world.beats.at(-1)!.at - before).toBeLessThanOrEqual(1);
  });

  test('if a broker applies new metadata while a heartbeat is pending, it sends another heartbeat right after the response', async () => {
    const world = await LifecycleTest.running();
    const { promise, resolve } = Promise.withResolvers<object>();
    const good = world.beat;
    world.beat = () => promise;
    world.lifecycle.sendHeartbeatNow();
    await world.pass(5);
    world.beat = good;
    world.applied = 88n;
    world.lifecycle.sendHeartbeatNow();
    const before = world.beats.length;
    await world.pass(50);
    expect(world.beats).toHaveLength(before);

    resolve({ errorCode: 'NONE', isCaughtUp: true, isFenced: false, shouldShutDown: false });
    await world.pass(5);

    expect(world.beats.at(-1)).toMatchObject({ currentMetadataOffset: 88n });
  });

  test('a broker stops serving requests when a heartbeat response says that it is fenced, and resumes when it is unfenced', async () => {
    const world = await LifecycleTest.running();
    const good = world.beat;
    world.beat = () => ({ errorCode: 'NONE', isCaughtUp: true, isFenced: true, shouldShutDown: false });
    await world.pass(heartbeatIntervalMs + 10);
    expect(world.lifecycle.isRunning).toBe(false);

    world.beat = good;
    await world.pass(heartbeatIntervalMs + 10);
    expect(world.lifecycle.isRunning).toBe(true);
  });

  test.each(['STALE_BROKER_EPOCH', 'BROKER_ID_NOT_REGISTERED'])(
    'a broker registers again after a heartbeat response with %s',
    async (errorCode) => {
      const world = await LifecycleTest.running();
      const good = world.beat;
      world.beat = (beat) =>
        beat.brokerEpoch === 101n ? { errorCode, isCaughtUp: false, isFenced: true, shouldShutDown: false } : good(beat);

      await world.pass(heartbeatIntervalMs + 100);

      expect([world.registrations.length, world.lifecycle.brokerEpoch, world.lifecycle.isRunning]).toEqual([2, 102n, true]);
    },
  );

  test('a broker backs off between registrations if every heartbeat fails with STALE_BROKER_EPOCH', async () => {
    const world = await LifecycleTest.running();
    world.beat = () => ({ errorCode: 'STALE_BROKER_EPOCH', isCaughtUp: false, isFenced: true, shouldShutDown: false });

    await world.pass(heartbeatIntervalMs + 1000);

    expect(world.registrations.length).toBeLessThan(25);
  });

  test('a broker assumes that its session has expired when 90% of the session timeout has passed since its last successful heartbeat', async () => {
    const world = await LifecycleTest.running();
    expect(world.lifecycle.hasBrokerSession).toBe(true);
    const { at } = world.beats.at(-1)!;
    world.beat = () => new NetworkError('ETIMEDOUT', 'no result');

    await world.pass(at + 8_000 - world.world.nowMs);
    expect([world.lifecycle.hasBrokerSession, world.lifecycle.isRunning]).toEqual([true, true]);
    await world.pass(900);
    expect([world.lifecycle.hasBrokerSession, world.lifecycle.isRunning]).toEqual([false, true]);
  });

  test('a late response does not delay the next heartbeat', async () => {
    const world = await LifecycleTest.running();
    const answer = world.beat;
    world.beat = (beat) => new Promise((resolve) => world.world.after(heartbeatIntervalMs - 100, () => resolve(answer(beat))));

    await world.pass(10 * heartbeatIntervalMs);

    expect(world.beats.at(-1)!.at - world.beats.at(-2)!.at).toBeCloseTo(heartbeatIntervalMs, -1);
  });

  test('a broker with a hung disk asks to be fenced only after the controller has answered its report of that disk', async () => {
    const world = await LifecycleTest.running();
    const answer = world.beat;
    world.beat = () => new NetworkError('ETIMEDOUT', 'all disks have paused');
    world.disk.wantsFence = true;
    await world.pass(10 * heartbeatIntervalMs);
    expect(world.beats.some(({ wantFence }) => wantFence)).toBe(false);

    world.beat = answer;
    await world.pass(2 * heartbeatIntervalMs);

    expect(world.beats.at(-1)!.wantFence).toBe(true);
  });

  test('the session of a broker ends when a heartbeat response says that the broker is fenced', async () => {
    const world = await LifecycleTest.running();
    world.beat = () => ({ errorCode: 'NONE', isCaughtUp: true, isFenced: true, shouldShutDown: false });
    await world.pass(heartbeatIntervalMs + 10);

    expect(world.lifecycle.hasBrokerSession).toBe(false);
  });

  test('an unfenced broker keeps serving requests while the controller does not respond', async () => {
    const world = await LifecycleTest.running();
    const good = world.beat;
    world.beat = () => new NetworkError('ECONNRESET', 'gone');
    await world.pass(10_000);
    world.beat = good;
    await world.pass(heartbeatIntervalMs + 10);

    expect([world.lifecycle.isRunning, world.registrations.length]).toEqual([true, 1]);
  });
});

describe('Controlled shutdown', () => {
  test('a stopping broker requests a controlled shutdown, and stops when the controller allows it', async () => {
    const world = await LifecycleTest.running();
    const before = world.world.nowMs;

    await world.world.finish(world.lifecycle.requestControlledShutdown(5000));

    expect(world.beats.at(-1)).toMatchObject({ wantShutDown: true });
    expect(world.world.nowMs - before).toBeLessThan(50);
    expect(world.lifecycle.isRunning).toBe(false);
  });

  test('a stopping broker sends frequent heartbeats until the controller has elected other leaders for its partitions', async () => {
    const world = await LifecycleTest.running();
    const before = world.world.nowMs;
    world.beat = (beat) => ({
      errorCode: 'NONE',
      isCaughtUp: true,
      isFenced: false,
      shouldShutDown: world.world.nowMs - before > 300 && beat.wantShutDown,
    });

    await world.world.finish(world.lifecycle.requestControlledShutdown(5000));

    expect(world.world.nowMs - before).toBeLessThan(400);
  });

  test('a stopping broker requests the controlled shutdown as soon as its pending heartbeat has completed', async () => {
    const world = await LifecycleTest.running();
    const good = world.beat;
    const { promise, resolve } = Promise.withResolvers<object>();
    world.beat = () => promise;
    world.lifecycle.sendHeartbeatNow();
    await world.pass(5);
    world.beat = good;

    const stopping = world.lifecycle.requestControlledShutdown(5000);
    const before = world.world.nowMs;
    resolve({ errorCode: 'NONE', isCaughtUp: true, isFenced: false, shouldShutDown: false });
    await world.world.finish(stopping);

    expect(world.world.nowMs - before).toBeLessThan(50);
  });

  test.each([
    { result: () => new NetworkError('ETIMEDOUT', 'late'), atMost: 5000, what: 'does not respond' },
    {
      result: () => ({ errorCode: 'NONE', isCaughtUp: true, isFenced: false, shouldShutDown: false }),
      atMost: 5000,
      what: 'never allows it',
    },
    {
      result: () => ({ errorCode: 'STALE_BROKER_EPOCH', isCaughtUp: false, isFenced: true, shouldShutDown: false }),
      atMost: 50,
      what: 'does not know its epoch',
    },
  ])('a stopping broker stops even if the controller $what, and sends no more heartbeats', async ({ result, atMost }) => {
    const world = await LifecycleTest.running();
    world.beat = result;
    const before = world.world.nowMs;

    await world.world.finish(world.lifecycle.requestControlledShutdown(5000));
    expect(world.world.nowMs - before).toBeLessThanOrEqual(atMost);

    const { length } = world.beats;
    await world.pass(60_000);
    expect(world.beats).toHaveLength(length);
  });

  test('a broker that has not registered yet stops without a request to the controller', async () => {
    const world = new LifecycleTest();

    await world.world.finish(world.lifecycle.requestControlledShutdown(5000));
    await world.pass(10_000);

    expect([world.registrations, world.beats]).toEqual([[], []]);
  });
});
