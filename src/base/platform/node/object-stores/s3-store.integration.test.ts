import { createHash } from 'node:crypto';
import dns from 'node:dns';
import type { ServerResponse } from 'node:http';
import { expect, onTestFinished, test, vi } from 'vitest';
import { NodeClock } from '../clock.ts';
import { openObjectStore } from './open.ts';
import { parseS3Address } from './s3-address.ts';
import { S3ObjectStore } from './s3-store.ts';
import { fakeEndpoint, type ReceivedRequest } from './testing.ts';

const keys = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };
const clock = Object.assign(new NodeClock(), { now: () => Date.parse('2030-01-01T00:00:00Z') });
const content = [Buffer.from('content')];

async function storeAt(respond: (response: ServerResponse, request: ReceivedRequest) => unknown, idleTimeoutMs?: number) {
  const endpoint = await fakeEndpoint(respond);
  const store = await S3ObjectStore.open(`s3://name/p?endpoint=${endpoint.url}`, keys, clock, idleTimeoutMs);
  onTestFinished(() => store.close());
  return { store, ...endpoint };
}

function listing(names: readonly string[], token?: string): string {
  const contents = names.map((name) => `<Contents><Key>p/${name}</Key><Size>7</Size></Contents>`).join('');
  const next = token === undefined ? '' : `<IsTruncated>true</IsTruncated><NextContinuationToken>${token}</NextContinuationToken>`;
  return `<ListBucketResult xmlns="x">${next}${contents}</ListBucketResult>`;
}

test.each([
  { url: 's3://name', bucketUrl: 'https://name.s3.us-east-1.amazonaws.com', prefix: '' },
  { url: 's3://my.name//a b/%C3%BC/', bucketUrl: 'https://s3.us-east-1.amazonaws.com/my.name', prefix: 'a b/ü/' },
  { url: 's3://name?region=cn-north-1', variables: { AWS_REGION: 'other' }, bucketUrl: 'https://name.s3.cn-north-1.amazonaws.com.cn' },
  { url: 's3://name', profile: { region: 'eu-west-1' }, bucketUrl: 'https://name.s3.eu-west-1.amazonaws.com' },
  { url: 's3://name', profile: { endpoint_url: 'http://a', 's3.endpoint_url': 'http://b' }, bucketUrl: 'http://b/name' },
  { url: 's3://name', variables: { AWS_ENDPOINT_URL: 'http://c' }, profile: { endpoint_url: 'http://a' }, bucketUrl: 'http://c/name' },
  { url: 's3://name', variables: { AWS_ENDPOINT_URL: 'http://c', AWS_ENDPOINT_URL_S3: 'http://d' }, bucketUrl: 'http://d/name' },
  { url: 's3://name?endpoint=http://e:9000/s3/', variables: { AWS_ENDPOINT_URL_S3: 'http://d' }, bucketUrl: 'http://e:9000/s3/name' },
])(
  'the URL $url, with the variables $variables and the profile $profile, resolves to $bucketUrl',
  ({ url, variables = {}, profile = {}, ...expected }) => {
    expect(parseS3Address(url, variables, new Map(Object.entries<string>(profile as Record<string, string>)))).toMatchObject(expected);
  },
);

test.each([
  ['s3://id:hunter2@name/p', 'must not contain credentials'],
  ['s3://id:hunter/2@name/p', 'must not contain credentials'],
  ['s3://name/p?endpoint=https://id:hunter2%40host', 'must not contain credentials'],
  ['s3://name/p?secret=hunter2', 'only have the parameters'],
  ['s3://name/p?endpoint=hunter2:9000', 'must look like https://host'],
  ['s3://name/hunter2/../other', 'must not contain ".", ".."'],
  ['https://id:hunter2@host/name', 'must look like s3://name/prefix'],
  ['file://id:hunter2@host/share', 'three slashes'],
  ['file:hunter2', 'three slashes'],
])('the URL %s is refused, and the error message does not contain it', async (url, problem) => {
  const error = await openObjectStore(url, {}).catch((thrown) => thrown);

  expect(error).toMatchObject({ failure: 'refused', message: expect.stringContaining(problem) });
  expect(`${error.message} ${error.cause}`).not.toContain('hunter');
});

test('uploads send a Content-Length and an unsigned payload, and reuse one connection', async () => {
  const { store, requests } = await storeAt((response) => response.end());

  await store.put('a/1', content, { ifAbsent: true });
  await store.put('a/2', content);

  expect(requests[0]).toMatchObject({
    body: 'content',
    clientPort: requests[1]!.clientPort,
    headers: { 'content-length': '7', 'if-none-match': '*', 'x-amz-content-sha256': 'UNSIGNED-PAYLOAD' },
  });
});

test.each([
  { status: 409, code: 'ConditionalRequestConflict', failure: 'unavailable' },
  { status: 429, failure: 'unavailable' },
  { status: 503, code: 'SlowDown', failure: 'unavailable' },
  { status: 400, code: 'RequestTimeout', failure: 'unavailable' },
  { status: 404, failure: 'unavailable' },
  { status: 404, code: 'NoSuchBucket', hint: 'has no bucket name' },
  { status: 403, code: 'AccessDenied', hint: 'need the permission s3:PutObject on arn:aws:s3:::name/p/*' },
  { status: 301, code: 'PermanentRedirect', headers: { 'x-amz-bucket-region': 'eu-west-1' }, hint: 'Set AWS_REGION=eu-west-1' },
  { status: 400, code: 'AuthorizationHeaderMalformed', more: '<Region>fsn1</Region>', hint: 'Set AWS_REGION=fsn1' },
  { status: 403, code: 'RequestTimeTooSkewed', headers: { date: 'Tue, 01 Jan 2030 00:20:00 GMT' }, hint: 'differ by 20 min' },
  { status: 400, code: 'ExpiredToken', hint: 'have expired. Use a role' },
  { status: 403, code: 'InvalidAccessKeyId', hint: 'Check the credentials in AWS_ACCESS_KEY_ID' },
  { status: 307, code: 'TemporaryRedirect', headers: { 'x-amz-bucket-region': 'eu-west-1' }, hint: 'Set AWS_REGION=eu-west-1' },
  { status: 307, code: 'TemporaryRedirect', headers: { 'x-amz-bucket-region': 'us-east-1' }, failure: 'unavailable' },
  { status: 403, code: 'AccessDenied', hint: 'With SSE-KMS, they also need kms:GenerateDataKey' },
  {
    status: 403,
    code: 'AccessDenied',
    more: '<Message>User: u is not authorized to perform: kms:GenerateDataKey on resource: arn:aws:kms:r:1:key/k-1 because of x</Message>',
    hint: 'need the permission kms:GenerateDataKey on arn:aws:kms:r:1:key/k-1',
  },
  { status: 501, code: 'NotImplemented', hint: 'must support conditional writes' },
])('the response $status $code is explained, and the request is not repeated', async (row) => {
  const { status, code, headers, more = '', failure = 'refused', hint = String(status) } = row;
  const { store, requests } = await storeAt((response) =>
    response.writeHead(status, headers).end(code && `<Error><Code>${code}</Code>${more}</Error>`),
  );

  await expect(store.put('a/1', content, { ifAbsent: true })).rejects.toMatchObject({ failure, message: expect.stringContaining(hint) });
  expect(requests).toHaveLength(1);
});

test.each<[string, (response: ServerResponse) => unknown]>([
  ['the whole object', (response) => response.end('0123456789')],
  ['the whole object in chunks', (response) => response.write('0123', () => response.end('456789'))],
  ['the range and status 200', (response) => response.setHeader('content-range', 'bytes 3-5/10').end('345')],
])('a read of a range works if the server responds with %s', async (_, respond) => {
  const { store } = await storeAt(respond);

  expect(String(await store.get('a/1', { position: 3, length: 3 }))).toBe('345');
});

test.each<[string, (response: ServerResponse) => unknown]>([
  ['a truncated body', (response) => response.setHeader('content-length', 10).write('012', () => response.destroy())],
  ['a truncated chunked body', (response) => response.write('012', () => response.destroy())],
  ['a body that stalls', (response) => response.setHeader('content-length', 10).write('012')],
  ['another range', (response) => response.writeHead(206, { 'content-range': 'bytes 5-9/10' }).end('56789')],
  ['no response', () => {}],
  ['a reset of a new connection', (response) => response.destroy()],
])('a read with %s fails as unavailable', async (_, respond) => {
  const { store } = await storeAt(respond, 100);

  await expect(store.get('a/1', { position: 0, length: 10 })).rejects.toMatchObject({ failure: 'unavailable' });
});

test('a request succeeds although the server has just closed the kept-alive connection', async () => {
  const { store, server, requests } = await storeAt((response) => response.end());
  await store.put('a/1', content);
  // Closing it only now means that the client cannot know.
  server.prependOnceListener('request', ({ socket }) => socket.destroy());

  await store.put('a/2', content, { ifAbsent: true });

  expect(requests.at(-1)!.clientPort).not.toBe(requests[0]!.clientPort);
});

test("a retried conditional write fails as 'unavailable' if the object exists, because the first attempt may have written it", async () => {
  const replies = [200, undefined, 412];
  const { store } = await storeAt((response) => {
    const status = replies.shift();
    return status === undefined ? response.destroy() : response.writeHead(status).end();
  });
  await store.put('a/1', content);

  await expect(store.put('a/2', content, { ifAbsent: true })).rejects.toMatchObject({ failure: 'unavailable' });
  expect(replies).toEqual([]);
});

test('close ends a running request, and refuses later ones', async () => {
  const { store } = await storeAt(() => store.close());
  const closed = { failure: 'unavailable', message: expect.stringContaining('the store is closed') };

  await expect(store.get('a/1')).rejects.toMatchObject(closed);
  await expect(store.get('a/1')).rejects.toMatchObject(closed);
});

test('a listing reads all pages, even after an empty page, and requests no more objects than its limit allows', async () => {
  const pages = [listing(['a/', 'a/1', 'a/2'], 'x+/=&amp;'), listing([], 'y'), listing(['a/3', 'a/4'], 'z')];
  const { store, requests } = await storeAt((response) => response.end(pages.shift()));

  const objects = await Array.fromAsync(store.list('a/', { after: 'a/1', limit: 3 }));

  expect(objects).toEqual(['a/2', 'a/3', 'a/4'].map((name) => ({ name, bytes: 7 })));
  expect(requests.map(({ url }) => Object.fromEntries(url.searchParams))).toMatchObject([
    { prefix: 'p/a/', 'start-after': 'p/a/1', 'max-keys': '3' },
    { 'continuation-token': 'x+/=&', 'max-keys': '2' },
    { 'continuation-token': 'y' },
  ]);
});

test.each([
  { page: '<html>Welcome</html>', problem: 'not a listing' },
  { page: listing(['a/2', 'a/1']), problem: 'does not sort' },
  { page: listing([], 'always the same'), problem: 'does not support ListObjectsV2' },
])('a listing fails with the message "$problem"', async ({ page, problem }) => {
  const { store } = await storeAt((response) => response.end(page));

  await expect(Array.fromAsync(store.list('a/'))).rejects.toThrow(problem);
});

test.each([true, false])(
  'uploads have a checksum, and a test upload with a wrong checksum detects whether the server verifies it (%s)',
  async (checks) => {
    const { store, requests } = await storeAt((response, { headers, body }) =>
      checks && headers['content-md5'] !== createHash('md5').update(body).digest('base64')
        ? response.writeHead(400).end('<Error><Code>BadDigest</Code></Error>')
        : response.end(),
    );

    await store.put('packs/a', [Buffer.alloc(1_500_000, 'a'), ...content]);

    expect([await store.rejectsDamagedUploads('probes/a'), requests.length]).toEqual([checks, 2]);
  },
);

test('a store that refuses path style gets the name of the bucket in the host name from then on', async () => {
  const { url, requests } = await fakeEndpoint((response, { headers }) =>
    headers.host!.startsWith('name.')
      ? response.end()
      : response.writeHead(403).end('<Error><Code>SecondLevelDomainForbidden</Code></Error>'),
  );
  // Not every system resolves the names below localhost.
  const { lookup } = dns;
  const resolver = vi
    .spyOn(dns, 'lookup')
    .mockImplementation((_, ...rest: unknown[]) => Reflect.apply(lookup, dns, ['127.0.0.1', ...rest]));
  onTestFinished(() => resolver.mockRestore());
  const store = await S3ObjectStore.open(`s3://name/p?endpoint=${url.replace('127.0.0.1', 'localhost')}`, keys, clock);
  onTestFinished(() => store.close());

  await store.put('a/1', content, { ifAbsent: true });
  await store.put('a/2', content);

  const places = requests.map(({ headers, url: { pathname } }) => headers.host!.replace(/:\d+/, '') + pathname);
  expect(places).toEqual(['localhost/name/p/a/1', 'name.localhost/p/a/1', 'name.localhost/p/a/2']);
});

test.each([
  { bucket: 'without versioning', version: undefined, expected: false },
  { bucket: 'with suspended versioning', version: 'null', expected: false },
  { bucket: 'with versioning', version: '1', expected: true },
])('a deletion shows whether a bucket $bucket keeps old versions', async ({ version, expected }) => {
  const marker = version === undefined ? {} : { 'x-amz-delete-marker': 'true', 'x-amz-version-id': version };
  const { store } = await storeAt((response) => response.writeHead(204, marker).end());

  await store.delete('a/1');

  expect(store.keepsOldVersions).toBe(expected);
});
