import { describe, expect, test, vi } from 'vitest';
import { silentLogger } from '#platform';
import { type Api, decodeResponse, encodeRequest, type RequestInput, withDefaults } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { describeAcls } from '#protocol/apis/describe-acls.ts';
import { describeClientQuotas } from '#protocol/apis/describe-client-quotas.ts';
import { describeUserScramCredentials } from '#protocol/apis/describe-user-scram-credentials.ts';
import { listConfigResources } from '#protocol/apis/list-config-resources.ts';
import { listGroups } from '#protocol/apis/list-groups.ts';
import { listTransactions } from '#protocol/apis/list-transactions.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { shareFetch } from '#protocol/apis/share-fetch.ts';
import { shareGroupHeartbeat } from '#protocol/apis/share-group-heartbeat.ts';
import { streamsGroupHeartbeat } from '#protocol/apis/streams-group-heartbeat.ts';
import { openAuthorizer } from '#security';
import { billsId, decodeFrame, FakeClient, TestBroker } from '../testing.ts';
import { Caller } from './caller.ts';
import { CatchUpGate } from './catch-up-gate.ts';

/** Starts a broker that has not caught up with the metadata log yet, or has not applied its init file. */
async function restartBroker(closedGate: 'catchUpGate' | 'initGate' = 'catchUpGate') {
  const broker = await TestBroker.start();
  const gate = new CatchUpGate(broker.clock);
  const dispatcher = broker.createDispatcher(broker.dispatcher.handlers, { [closedGate]: gate });
  const client = new FakeClient();
  const send = <A extends Api>(api: A, version: number, request: RequestInput<A>) => {
    const frame = Buffer.concat(encodeRequest(api, version, { correlationId: 1, clientId: 'test' }, request));
    return Promise.resolve(dispatcher.dispatch(frame.subarray(4), client));
  };
  return { broker, gate, dispatcher, send, client };
}

type RestartedBroker = Awaited<ReturnType<typeof restartBroker>>;
const caller = new Caller({ clientId: 'test' }, openAuthorizer);

test('a restarted broker responds to a Metadata request only after it has caught up with the metadata log', async () => {
  const { broker, gate, send } = await restartBroker();
  const pending = send(metadata, 9, { topics: [{ name: 'bills' }], allowAutoTopicCreation: false });
  await broker.createTopic('bills', billsId);

  gate.open();

  const { topics } = decodeFrame(metadata, 9, await broker.done(pending));
  expect(topics).toMatchObject([{ name: 'bills', errorCode: 'NONE' }]);
});

// The Java client treats UNSUPPORTED_VERSION as fatal: the consumer never reads again.
describe.each([
  { api: consumerGroupHeartbeat, version: 1, feature: 'group.version' },
  { api: shareGroupHeartbeat, version: 1, feature: 'share.version' },
  { api: shareFetch, version: 2, feature: 'share.version' },
  { api: streamsGroupHeartbeat, version: 0, feature: 'streams.version' },
])(
  'a restarted broker waits for the metadata log before it checks $api.name against the level of $feature',
  ({ api, version, feature }) => {
    const body = { groupId: 'workers', memberId: 'a', memberEpoch: 1 };

    test.each([
      {
        source: 'a client',
        request: async ({ send }: RestartedBroker) => decodeFrame<Api>(api, version, await send<Api>(api, version, body)),
      },
      {
        source: 'another broker',
        request: async ({ dispatcher }: RestartedBroker) => {
          const frame = Buffer.concat(encodeRequest<Api>(api, version, { correlationId: 1, clientId: 'test' }, body)).subarray(4);
          return decodeResponse<Api>(api, version, (await dispatcher.dispatchForwarded(frame, caller))!).response;
        },
      },
      {
        source: 'its own HTTP API',
        request: ({ dispatcher }: RestartedBroker) =>
          dispatcher.dispatchLocal<Api>(api, withDefaults((api as Api).request, body) as never, caller),
      },
    ])('in a request from $source', async ({ request }) => {
      const restarted = await restartBroker();
      const response = request(restarted);
      restarted.broker.commitMetadata({ name: 'FeatureLevelRecord', value: { name: feature, featureLevel: 1 } });
      await restarted.broker.waitUntilApplied();

      restarted.gate.open();

      expect(await restarted.broker.done(response)).not.toMatchObject({ errorCode: 'UNSUPPORTED_VERSION' });
    });
  },
);

test('a request of the HTTP API fails with a retriable error after 3 s if the broker has not caught up with the metadata log', async () => {
  const { broker, dispatcher } = await restartBroker();
  const request = withDefaults(metadata.request, { topics: null });

  const response = broker.done(dispatcher.dispatchLocal(metadata, request as never, caller));

  await expect(response).rejects.toMatchObject({ errorName: 'BROKER_NOT_AVAILABLE' });
});

test.each([
  { api: describeAcls, version: 3 },
  { api: describeClientQuotas, version: 1 },
  { api: describeUserScramCredentials, version: 0 },
  { api: listConfigResources, version: 1 },
  { api: listGroups, version: 5 },
  { api: listTransactions, version: 2 },
])('a restarted broker does not respond to $api.name with an incomplete list', async ({ api, version }) => {
  const { broker, send } = await restartBroker();

  expect(await broker.done(send<Api>(api, version, {}))).toBe('close');
});

test('a broker closes the connection of a Metadata request after 3 s if it has not caught up with the metadata log', async () => {
  const { broker, send } = await restartBroker();
  const before = broker.clock.monotonic();

  expect(await broker.done(send(metadata, 9, { topics: null }))).toBe('close');
  expect(broker.clock.monotonic() - before).toBe(3_000);
});

test('a broker closes the connection of a Metadata request after 25 s if it has not applied its init file', async () => {
  const { broker, send } = await restartBroker('initGate');
  const before = broker.clock.monotonic();

  expect(await broker.done(send(metadata, 9, { topics: null }))).toBe('close');
  expect(broker.clock.monotonic() - before).toBe(25_000);
});

test('a broker responds to ApiVersions before it has caught up with the metadata log', async () => {
  const { broker, send } = await restartBroker();

  const response = await broker.done(send(apiVersions, 3, { clientSoftwareName: 'test', clientSoftwareVersion: '1' }));

  expect(decodeFrame(apiVersions, 3, response).errorCode).toBe('NONE');
});

test('a broker that closes connections during its start logs the reason once', async () => {
  const broker = await TestBroker.start();
  const info = vi.fn();
  const gate = new CatchUpGate(broker.clock, { log: { ...silentLogger, info } });

  await broker.done(Promise.all([gate.pass(new FakeClient()), gate.pass(new FakeClient())]));

  expect(info).toHaveBeenCalledExactlyOnceWith(expect.anything(), expect.stringContaining('has applied the metadata log'));
});
