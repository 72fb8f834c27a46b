import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { openObjectStore } from '#platform';
import { type ObjectServer, startObjectServer } from './support/object-servers.ts';
import { testObjectStore } from './support/object-store-contract.ts';

// SeaweedFS mostly waits during its start, so the tests of MinIO run in the meantime.
let servers: Record<'minio' | 'seaweedfs', Promise<ObjectServer>>;
beforeAll(async () => {
  servers = { minio: startObjectServer('minio'), seaweedfs: startObjectServer('seaweedfs') };
  void Promise.allSettled(Object.values(servers));
});
afterAll(() => Promise.allSettled(Object.values(servers).map(async (server) => (await server).stop())));

describe.each(['minio', 'seaweedfs'] as const)('%s', (kind) => {
  let server: ObjectServer;
  let prefixes = 0;
  beforeAll(async () => {
    server = await servers[kind];
  }, 100_000);

  testObjectStore(() => openObjectStore(`${server.url}/my bücket/a+b&c=(d)'*%25/${prefixes++}`, server.environment));

  test.each([
    { mistake: 'a wrong secret', variables: { AWS_SECRET_ACCESS_KEY: 'wrong' }, hint: 'Check the credentials in AWS_ACCESS_KEY_ID' },
    { mistake: 'an unknown key id', variables: { AWS_ACCESS_KEY_ID: 'wrong' }, hint: 'Check the credentials in AWS_ACCESS_KEY_ID' },
    { mistake: 'a missing bucket', suffix: '-none', hint: 'has no bucket backups-none' },
  ])('reading a bucket fails with an error instead of returning nothing, given $mistake', async ({ variables, suffix = '', hint }) => {
    const store = await openObjectStore(`${server.url}${suffix}/prefix`, { ...server.environment, ...variables });
    onTestFinished(() => store.close());
    const refusal = { failure: 'refused', message: expect.stringContaining(hint) };

    await expect(store.get('entries/1')).rejects.toMatchObject(refusal);
    await expect(Array.fromAsync(store.list('entries/'))).rejects.toMatchObject(refusal);
  });
});
