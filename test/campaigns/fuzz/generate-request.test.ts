import { expect, test } from 'vitest';
import { encodeFuzzRequest, numberNames } from './encode-request.ts';
import { generateRequests } from './generate-request.ts';
import { longName, repeated } from './hostile-values.ts';
import { httpRoutes } from './http-routes.ts';
import { handlers } from './kafka-requests.ts';
import { KnownValues } from './known-values.ts';
import { type FuzzRequest, nameOf } from './request.ts';
import { shrinkRequests } from './shrink-requests.ts';

const common = { broker: 1, user: 'admin', delivery: 'whole', changes: [] } as const;

test('the same seed generates the same requests, and saving them as JSON does not change them', () => {
  const first = Array.from({ length: 500 }, (_, number) => generateRequests(1, number));
  const second = Array.from({ length: 500 }, (_, number) => generateRequests(1, number));

  expect(second).toEqual(first);
  expect(JSON.parse(JSON.stringify(first))).toEqual(first);
  expect(generateRequests(2, 0)).not.toEqual(first[0]);
});

test('generated requests cover every supported API and every HTTP route', () => {
  const names = new Set(Array.from({ length: 4_000 }, (_, number) => generateRequests(3, number).map(nameOf)).flat());

  const expected = [...handlers.map(({ api }) => api.name), ...httpRoutes.map(({ method, path }) => `${method} ${path}`)];
  expect(expected.filter((name) => !names.has(name))).toEqual([]);
});

test('generated requests that set cluster goals are dry runs, so that the fuzzer retires no broker', () => {
  const request = {
    method: 'PUT',
    path: '/v1/goals/retire/{broker}',
    params: { broker: 1 },
    query: { dryRun: false },
    headers: {},
    body: {},
  };

  expect(String(encodeFuzzRequest({ ...common, number: 0, ...request }, new KnownValues()))).toMatch('PUT /v1/goals/retire/1?dryRun=true ');
});

test('generated long names keep their length, and are unique across repeated list elements and repeated requests', () => {
  const body = { groups: repeated(longName('group-1', 16_384), 2, true), includeAuthorizedOperations: false };
  const bytes = encodeFuzzRequest({ ...common, number: 0, api: 'DescribeGroups', version: 5, body }, new KnownValues());

  const names = [1, 2].flatMap(
    (number) =>
      numberNames(bytes, number)
        .toString('latin1')
        .match(/group-1[\w-]+/g)!,
  );

  expect(new Set(names).size).toBe(4);
  expect(names.map(({ length }) => length)).toEqual([16_384, 16_384, 16_384, 16_384]);
});

test('shrinkRequests removes all requests, fields and repetitions that are not needed to reproduce the failure', async () => {
  const body = {
    topics: [
      { name: 'a', partitions: [1] },
      { name: 'b', partitions: [{ $: 'repeat', of: 7, count: 60_000, isNumbered: false }] },
    ],
    timeoutMs: 1,
  };
  const request = (number: number): FuzzRequest => ({
    ...common,
    number,
    delivery: 'pipelined',
    api: 'Fetch',
    version: 12,
    body,
  });
  const fails = async (requests: readonly FuzzRequest[]) => /"number":3.*"of":7,"count":\d{3}/.test(JSON.stringify(requests));

  const smallest = await shrinkRequests(
    Array.from({ length: 9 }, (_, number) => request(number)),
    fails,
  );

  const partitions = [{ $: 'repeat', of: 7, count: 117, isNumbered: false }];
  expect(smallest).toEqual([{ ...request(3), delivery: 'whole', body: { topics: [{ partitions }] } }]);
});

test('a generated request with huge nested lists is limited in size, even if the list elements are empty', () => {
  const body = repeated(repeated({}, 100_000, false), 10_000, false);
  const request = { ...common, number: 0, method: 'POST', path: '/v1/acls', headers: {}, body };

  expect(encodeFuzzRequest(request, new KnownValues()).length).toBeLessThan(100_000_000);
});
