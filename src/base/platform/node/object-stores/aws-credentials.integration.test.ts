import fs from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { AwsCredentials } from './aws-credentials.ts';
import { readProfile } from './aws-profile.ts';
import { openObjectStore } from './open.ts';
import type { Environment } from './options.ts';
import { fakeEndpoint, temporaryDirectory } from './testing.ts';

const hourMs = 3_600_000;

function credentialsIn(environment: Environment, now = () => 0) {
  return new AwsCredentials({ AWS_EC2_METADATA_DISABLED: 'true', ...environment }, 'us-east-1', { now });
}

function homeWith(files: Record<string, string>): string {
  const home = temporaryDirectory();
  fs.mkdirSync(join(home, '.aws'));
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(join(home, name), text);
  return home;
}

function roleJson(id: string, expiresAtMs = hourMs): string {
  return JSON.stringify({ AccessKeyId: id, SecretAccessKey: 'secret', Token: 'token', Expiration: new Date(expiresAtMs).toISOString() });
}

test('environment variables override the shared AWS files, and their values may end with a line break', async () => {
  const HOME = homeWith({ '.aws/credentials': '[default]\naws_access_key_id = file\naws_secret_access_key = file' });

  const found = await credentialsIn({
    HOME,
    AWS_ACCESS_KEY_ID: 'id\n',
    AWS_SECRET_ACCESS_KEY: 'secret\n',
    AWS_SESSION_TOKEN: 'token',
  }).get();

  expect(found).toMatchObject({ accessKeyId: 'id', secretAccessKey: 'secret', sessionToken: 'token' });
});

test('AWS_PROFILE selects the keys, the region and the endpoint in the shared AWS files', async () => {
  const HOME = homeWith({
    '.aws/credentials':
      '[default]\r\naws_access_key_id=other\r\n[work]\r\naws_access_key_id = id\r\naws_secret_access_key = a#b= ; old\r\n',
    '.aws/config':
      '[default]\nregion = a\n[profile work]\nregion = b\nservices = local\n[services local]\ns3 =\n  endpoint_url = http://s3\n',
  });
  const environment = { HOME, AWS_PROFILE: 'work' };

  expect(await credentialsIn(environment).get()).toMatchObject({ accessKeyId: 'id', secretAccessKey: 'a#b=' });
  expect(Object.fromEntries(await readProfile(environment))).toMatchObject({ region: 'b', 's3.endpoint_url': 'http://s3' });
});

test.each([
  { variables: {}, hint: 'there are no credentials. Set AWS_ACCESS_KEY_ID' },
  { variables: { AWS_ACCESS_KEY_ID: 'id' }, hint: 'the secret is missing in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY' },
  { variables: { AWS_PROFILE: 'none' }, hint: 'AWS_PROFILE=none: neither' },
  { variables: { AWS_PROFILE: 'sso' }, hint: 'uses sso_session, which is not supported' },
  { variables: { AWS_WEB_IDENTITY_TOKEN_FILE: 'token' }, hint: 'Set AWS_ROLE_ARN' },
])('with $variables, the error says "$hint"', async ({ variables, hint }) => {
  const HOME = homeWith({ '.aws/config': '[profile sso]\nsso_session = company' });

  await expect(credentialsIn({ HOME, ...variables }).get()).rejects.toMatchObject({
    failure: 'refused',
    message: expect.stringContaining(hint),
  });
});

test('a web identity token is exchanged for credentials, and each exchange uses the current token', async () => {
  const { url, requests } = await fakeEndpoint((response) =>
    response.end(`<Credentials><AccessKeyId>id</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
      <SessionToken>token</SessionToken><Expiration>1970-01-01T01:00:00Z</Expiration></Credentials>`),
  );
  const tokenFile = join(homeWith({ token: 'first\n' }), 'token');
  let now = 0;
  const credentials = credentialsIn({ AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile, AWS_ROLE_ARN: 'role', AWS_ENDPOINT_URL_STS: url }, () => now);

  expect(await credentials.get()).toMatchObject({ accessKeyId: 'id', sessionToken: 'token', expiresAtMs: hourMs });
  fs.writeFileSync(tokenFile, 'second');
  now = hourMs;
  await credentials.get();

  expect(requests.map(({ body }) => Object.fromEntries(new URLSearchParams(body)))).toMatchObject([
    { Action: 'AssumeRoleWithWebIdentity', RoleArn: 'role', WebIdentityToken: 'first' },
    { WebIdentityToken: 'second' },
  ]);
});

test("a container's credentials are refreshed before they expire, and stay in use while the refresh fails", async () => {
  const replies = [roleJson('first'), undefined, roleJson('second', 2 * hourMs)];
  const { url, requests } = await fakeEndpoint((response) => {
    const reply = replies.shift();
    response.writeHead(reply === undefined ? 500 : 200).end(reply);
  });
  const tokenFile = join(homeWith({ token: 'pod\n' }), 'token');
  let now = 0;
  const credentials = credentialsIn(
    { AWS_CONTAINER_CREDENTIALS_FULL_URI: url, AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: tokenFile },
    () => now,
  );
  const idAt = async (timeMs: number) => {
    now = timeMs;
    return (await credentials.get()).accessKeyId;
  };

  expect(await Promise.all([idAt(0), idAt(0)])).toEqual(['first', 'first']);
  expect(await idAt(hourMs / 2)).toBe('first');
  expect(requests).toMatchObject([{ headers: { authorization: 'pod' } }]);
  expect(await idAt(hourMs - 200_000)).toBe('first');

  await expect.poll(() => idAt(hourMs - 100_000), { interval: 5 }).toBe('second');
  expect(requests).toHaveLength(3);
});

test("EC2 role credentials are read with IMDSv2, and a later IMDS outage gives the error 'unavailable', not 'refused'", async () => {
  const { url, server } = await fakeEndpoint((response, { method, url: { pathname }, headers }) => {
    if (method === 'PUT' && pathname === '/latest/api/token' && headers['x-aws-ec2-metadata-token-ttl-seconds']) response.end('session');
    else if (headers['x-aws-ec2-metadata-token'] !== 'session') response.writeHead(401).end();
    else response.end(pathname.endsWith('/security-credentials/broker') ? roleJson('id') : 'broker\n');
  });
  const environment = { AWS_EC2_METADATA_DISABLED: 'false', AWS_EC2_METADATA_SERVICE_ENDPOINT: url };
  const credentials = credentialsIn(environment);

  expect(await credentials.get()).toMatchObject({ accessKeyId: 'id', sessionToken: 'token' });
  server.close().closeAllConnections();
  credentials.forget();

  await expect(credentials.get()).rejects.toMatchObject({ failure: 'unavailable' });
  await expect(credentialsIn(environment).get()).rejects.toThrow('there are no credentials');
});

test('after S3 has rejected an expired token, the next request has new credentials', async () => {
  const ids = ['old', 'new'];
  const { url, requests } = await fakeEndpoint((response, { url: { pathname }, headers }) => {
    if (pathname === '/role') response.end(roleJson(ids.shift()!, Date.now() + hourMs));
    else if (headers.authorization!.includes('Credential=new/')) response.end('content');
    else response.writeHead(400).end('<Error><Code>ExpiredToken</Code></Error>');
  });
  const store = await openObjectStore('s3://name', { AWS_ENDPOINT_URL: url, AWS_CONTAINER_CREDENTIALS_FULL_URI: `${url}/role` });
  onTestFinished(() => store.close());

  await expect(store.get('a/1')).rejects.toMatchObject({ failure: 'unavailable' });

  expect(String(await store.get('a/1'))).toBe('content');
  expect(requests.at(-1)!.headers['x-amz-security-token']).toBe('token');
});
