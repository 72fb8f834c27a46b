import { rmSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { freePorts } from '../../support/ports.ts';
import { runCommand, temporaryDirectory } from '../cluster.ts';

test('a restart adds a new user, does not recreate a removed user, and warns about environment variables that have no effect', {
  timeout: 90_000,
}, async () => {
  const cwd = temporaryDirectory();
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const [port, internalPort] = (await freePorts(2)) as [number, number];
  const send = async (login: string, method = 'GET', path = '/v1/topics') =>
    (await fetch(`http://127.0.0.1:${port}${path}`, { method, headers: { authorization: `Basic ${btoa(login)}` } })).status;
  /** Runs a broker with the default mechanisms, which include PLAIN. @returns its log */
  const run = async (variables: Record<string, string>, whileRunning: () => Promise<void>) => {
    const env = {
      KAFKA_CFG_NODE_ID: '1',
      KAFKA_CFG_LISTENERS: `INTERNAL://127.0.0.1:${internalPort},CLIENT://127.0.0.1:${port}`,
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: 'INTERNAL:PLAINTEXT,CLIENT:SASL_PLAINTEXT',
      KAFKA_CFG_INTER_BROKER_LISTENER_NAME: 'INTERNAL',
      ...variables,
    };
    const broker = runCommand(['broker'], { cwd, env });
    try {
      await vi.waitUntil(() => broker.output.includes('running on'), 60_000);
      await whileRunning();
    } finally {
      broker.signal('SIGTERM');
      await broker.ended;
    }
    return broker.errors;
  };

  const first = await run(
    { KAFKA_CLIENT_USERS: 'admin,gone', KAFKA_CLIENT_PASSWORDS: 'a,g', KAFKA_CFG_MIN_INSYNC_REPLICAS: '1' },
    async () => {
      expect(await send('gone:g')).toBe(200);
      expect(await send('admin:a', 'DELETE', '/v1/users/gone')).toBeLessThan(300);
      expect(await send('gone:g')).toBe(401);
    },
  );
  const second = await run(
    { KAFKA_CLIENT_USERS: 'admin,gone,new', KAFKA_CLIENT_PASSWORDS: 'b,g,n', KAFKA_CFG_MIN_INSYNC_REPLICAS: '2' },
    async () => {
      expect([await send('admin:a'), await send('admin:b'), await send('gone:g'), await send('new:n')]).toEqual([200, 401, 401, 200]);
    },
  );

  expect(first).not.toMatch(/warning: |no effect/);
  expect(second).toMatch(/users.admin: the user exists and keeps another password/);
  expect(second).toMatch(/users.gone: the user was removed/);
  expect(second).toMatch(/config set broker default min.insync.replicas=2/);
});
