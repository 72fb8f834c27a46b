import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, get } from 'node:https';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { startCluster } from '#embed';
import { certificateClock, NetworkError } from '#platform';
import { KafkaClient } from '../../../support/kafka-client.ts';
import { RevocationCluster, revocations, servers } from './revocation-cluster.ts';

let cluster: RevocationCluster;

beforeAll(async () => {
  cluster = await RevocationCluster.start();
});
afterAll(() => cluster?.close());

describe.each(servers)('on %s', (server) => {
  test.each(revocations)(
    'no operation writes or delivers a record after access is revoked: %s',
    async (revocation) => {
      expect(await cluster.findViolations(server, revocation)).toEqual([]);
    },
    90_000,
  );
});

test('open connections stop working when their client certificate expires', async () => {
  await using secure = await startCluster({ security: { users: { alice: 'unused' }, login: 'certificate' } });
  const tls = secure.clientSettings('alice').kafkajs.ssl!;
  using kafka = new KafkaClient(secure.bootstrap, 20_000, { tls });
  const agent = new Agent({ ...tls, keepAlive: true });
  onTestFinished(() => agent.destroy());
  const listTopics = async () => {
    const [response] = (await once(get(`${secure.httpUrl}/list-topics`, { agent }), 'response')) as [IncomingMessage];
    return text(response);
  };
  await kafka.refresh();
  expect(await listTopics()).toBe('{"topics":[]}');

  using _ = vi.spyOn(certificateClock, 'now').mockReturnValue(Number.MAX_SAFE_INTEGER);

  expect(await listTopics()).toContain('The client certificate has expired');
  await expect(kafka.refresh()).rejects.toThrow(NetworkError);
});
