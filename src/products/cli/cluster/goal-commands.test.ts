import { expect, test } from 'vitest';
import { FakeCluster } from '#client/testing.ts';
import { EventScheduler, HostClock, SimulatedClock } from '#simulated';
import { mayHaveCaKey } from './goal-commands.ts';

test.each([
  { keyStore: '/data/1/security/broker.pem', errorCode: 'NONE', expected: true },
  { keyStore: '/etc/tls/tls.crt', errorCode: 'NONE', expected: false },
  { keyStore: null, errorCode: 'NONE', expected: false },
  { keyStore: null, errorCode: 'CLUSTER_AUTHORIZATION_FAILED', expected: true },
])(
  'mayHaveCaKey() for the key store $keyStore and the error code $errorCode returns $expected',
  async ({ keyStore, errorCode, expected }) => {
    const events = new EventScheduler();
    const cluster = new FakeCluster(new SimulatedClock(events, new HostClock(events, 0), undefined));
    const configs = [{ name: 'ssl.keystore.location', value: keyStore, synonyms: [] }];
    cluster.intercept = ({ api }) => (api === 'DescribeConfigs' ? { results: [{ errorCode, configs }] } : undefined);

    const result = mayHaveCaKey(cluster);
    await events.run({ forMs: 1_000 });

    expect(await result).toBe(expected);
  },
);
