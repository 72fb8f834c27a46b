import { expect, test } from 'vitest';
import { encodeFuzzRequest } from './encode-request.ts';
import { generateRequest } from './generate-request.ts';
import { handlers } from './kafka-requests.ts';
import { KnownValues } from './known-values.ts';
import type { FuzzRequest } from './request.ts';
import { shrinkRequests } from './shrink-requests.ts';

test('the same seed generates the same requests, and saving them as JSON does not change them', () => {
  const first = Array.from({ length: 500 }, (_, number) => generateRequest(1, number));
  const second = Array.from({ length: 500 }, (_, number) => generateRequest(1, number));

  expect(second).toEqual(first);
  expect(JSON.parse(JSON.stringify(first))).toEqual(first);
  expect(generateRequest(2, 0)).not.toEqual(first[0]);
});

test('generated requests cover every supported API and can be encoded', () => {
  const known = new KnownValues();
  const apis = new Set<string>();
  for (let number = 0; number < 1_200; number++) {
    const request = generateRequest(3, number);
    if ('api' in request) apis.add(request.api);
    expect(encodeFuzzRequest(request, known).length).toBeGreaterThan(10);
  }
  expect(handlers.map(({ api }) => api.name).filter((name) => !apis.has(name))).toEqual([]);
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
    number,
    broker: 1,
    delivery: 'pipelined',
    changes: [],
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
