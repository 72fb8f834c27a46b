import { expect, test } from 'vitest';
import { emptyImage } from '#metadata';
import { type Api, type RequestInput, withDefaults } from '#protocol';
import { createAcls } from '#protocol/apis/create-acls.ts';
import { deleteGroups } from '#protocol/apis/delete-groups.ts';
import { deleteRecords } from '#protocol/apis/delete-records.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { finishSteps } from '#util';
import { listHandlers } from '../testing.ts';
import { auditResponse, isAudited } from './audited-changes.ts';

const handlers = await listHandlers();

/** The APIs that are not in `changesByApi`, by the reason. Names that start with Describe or List only read. */
const unaudited = {
  'only reads': 'ApiVersions Fetch OffsetFetch OffsetForLeaderEpoch ConsumerGroupDescribe ShareGroupDescribe StreamsGroupDescribe',
  'writes its own lines':
    'OffsetCommit InitProducerId SaslHandshake SaslAuthenticate Metadata FindCoordinator IssueCertificate AlterCertificates',
  'is the work of a producer': 'Produce AddPartitionsToTxn AddOffsetsToTxn EndTxn TxnOffsetCommit',
  'is the work of a consumer': `JoinGroup SyncGroup Heartbeat LeaveGroup ConsumerGroupHeartbeat ShareGroupHeartbeat ShareFetch ShareAcknowledge
    StreamsGroupHeartbeat StreamsGroupTopologyDescriptionUpdate`,
  'reports metrics': 'GetTelemetrySubscriptions PushTelemetry',
  'has no effect here': 'AlterReplicaLogDirs CreateDelegationToken RenewDelegationToken ExpireDelegationToken',
};

test('each client API is either audited or listed as needing no audit', () => {
  const others = handlers.filter(({ api, access }) => access !== 'broker' && !isAudited(api) && !/^(Describe|List)/.test(api.name));

  expect(others.map(({ api }) => api.name).sort()).toEqual(Object.values(unaudited).join(' ').split(/\s+/).sort());
});

function linesOf<A extends Api>(api: A, request: RequestInput<A>, response: object, run = finishSteps<void>): string[] {
  const lines: string[] = [];
  const audit = {
    change: (_client: unknown, _api: string, changes: string[]) => lines.push(`${changes}`),
    rejectedChange: (_client: unknown, _api: string, changes: string[], reason: string) => lines.push(`rejected ${changes}: ${reason}`),
  };
  run(
    auditResponse(
      api,
      withDefaults(api.request, request) as never,
      response as never,
      {} as never,
      { audit, image: () => emptyImage } as never,
    ),
  );
  return lines;
}

test.each([
  { errorCode: 'NONE', lines: ['delete group a,delete group b'] },
  { errorCode: 'NON_EMPTY_GROUP', lines: ['delete group a', 'rejected delete group b: NON_EMPTY_GROUP'] },
  { errorCode: 'REQUEST_TIMED_OUT', lines: ['delete group a,delete group b (unconfirmed: REQUEST_TIMED_OUT)'] },
  { errorCode: 'GROUP_AUTHORIZATION_FAILED', lines: ['delete group a'] },
])(
  'a change with the result $errorCode is logged as $lines, regardless of the order of results in the response',
  ({ errorCode, lines }) => {
    const results = [
      { groupId: 'b', errorCode },
      { groupId: 'a', errorCode: 'NONE' },
    ];

    expect(linesOf(deleteGroups, { groupsNames: ['a', 'b'] }, { results })).toEqual(lines);
  },
);

test('the audit log shows a config change without its value, even if a duplicate in the same request is rejected', () => {
  const resource = { resourceType: 2, resourceName: 'orders', configs: [{ name: 'retention.ms', configOperation: 0, value: 'secret' }] };
  const responses = ['INVALID_REQUEST', 'NONE', 'INVALID_REQUEST'].map((errorCode) => ({ ...resource, errorCode }));

  const lines = linesOf(incrementalAlterConfigs, { resources: [resource], validateOnly: false }, { responses });

  expect(lines).toEqual(['change the configs of topic orders: set retention.ms']);
  expect(linesOf(incrementalAlterConfigs, { resources: [resource], validateOnly: true }, { responses })).toEqual([]);
});

test('a rejected change is logged without its error message, which can quote the value of a config', () => {
  const [name, value] = ['schema.registry.url', 'https://user:secret@registry'];
  const resource = { resourceType: 4, resourceName: '', configs: [{ name, configOperation: 0, value }] };
  const responses = [{ ...resource, errorCode: 'INVALID_CONFIG', errorMessage: `${name}=${value}: must have no password` }];

  const lines = linesOf(incrementalAlterConfigs, { resources: [resource], validateOnly: false }, { responses });

  expect(lines).toEqual(['rejected change the configs of all brokers: set schema.registry.url: INVALID_CONFIG']);
});

test('a long name is truncated, and its hash distinguishes it from other names with the same prefix', () => {
  const acl = { resourceType: 2, resourcePatternType: 3, principal: 'User:bob', host: '*', operation: 3, permissionType: 3 };
  const [first, second] = ['a', 'b'].flatMap((end) =>
    linesOf(createAcls, { creations: [{ ...acl, resourceName: 'x'.repeat(32_000) + end }] }, { results: [{ errorCode: 'NONE' }] }),
  );

  expect(first!.length).toBeLessThan(1_200);
  expect(first).not.toBe(second);
});

test('a request with thousands of rejected changes gets one short line in the audit log', () => {
  const groupsNames = Array.from({ length: 60_000 }, (_, index) => `${index}`);
  const results = groupsNames.map((groupId) => ({ groupId, errorCode: 'GROUP_ID_NOT_FOUND' }));

  const lines = linesOf(deleteGroups, { groupsNames }, { results });

  expect(lines).toEqual([expect.stringMatching(/^.{1,300},59990 more changes: GROUP_ID_NOT_FOUND$/)]);
});

test('auditing a request with many partitions can yield after each requested partition and after each result', () => {
  const partitions = Array.from({ length: 1_000 }, (_, partitionIndex) => ({ partitionIndex, offset: 0n, errorCode: 'NONE' }));
  const topics = [{ name: 'orders', partitions }];
  let stepCount = 0;

  linesOf(deleteRecords, { topics, timeoutMs: 0 }, { topics }, (steps) => void (stepCount = [...steps].length));

  expect(stepCount).toBeGreaterThanOrEqual(2_000);
});
