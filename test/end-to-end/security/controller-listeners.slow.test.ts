import { afterEach, expect, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { NodeClock, NodeNetwork, SystemRandom, silentLogger } from '#platform';
import { metadata } from '#protocol/apis/metadata.ts';
import { BrokerClient } from '#transport';
import { freePorts } from '../../support/ports.ts';
import { runCommand } from '../cluster.ts';

const timeoutMs = 60_000;
const programs: Program[] = [];
afterEach(async () => {
  for (const program of programs) program.signal('SIGKILL');
  await Promise.all(programs.splice(0).map(({ ended }) => ended));
});

function run(args: readonly string[], env: NodeJS.ProcessEnv = {}): Program {
  programs.push(runCommand(args, { env }));
  return programs.at(-1)!;
}

/** The variables that all nodes of a Compose file share. */
const sharedVariables = (controllerPort: number, protocol: string) => ({
  KAFKA_CONTROLLER_QUORUM_VOTERS: `1@localhost:${controllerPort}`,
  KAFKA_CONTROLLER_LISTENER_NAMES: 'VOTE',
  KAFKA_INTER_BROKER_LISTENER_NAME: 'INSIDE',
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `VOTE:PLAINTEXT,OPEN:PLAINTEXT,INSIDE:${protocol}`,
  KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'PLAIN',
  KAFKA_SASL_JAAS_CONFIG: 'org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b" user_a="b";',
});

async function probeUnauthenticated(port: number) {
  const statusOf = async (path: string) => (await fetch(`http://localhost:${port}${path}`)).status;
  const platform = { network: new NodeNetwork(), clock: new NodeClock(), random: new SystemRandom(), log: silentLogger };
  const client = new BrokerClient({ ...platform, clientId: 'unauthenticated' });
  const [response] = await Promise.allSettled([client.send({ host: 'localhost', port }, metadata, { topics: [] })]);
  client.close();
  return { health: await statusOf('/healthz'), topics: await statusOf('/v1/topics'), isServed: response.status === 'fulfilled' };
}

test.each([
  { protocol: 'SASL_PLAINTEXT', expected: { health: 200, topics: 403, isServed: false } },
  { protocol: 'PLAINTEXT', expected: { health: 200, topics: 200, isServed: true } },
])(
  'if the brokers use $protocol, unauthenticated clients of a controller-only node get $expected',
  {
    timeout: 120_000,
  },
  async (row) => {
    const [vote, inside] = (await freePorts(2)) as [number, number];
    const start = (id: number, role: string, listeners: string) =>
      run(['broker', '--memory', `--id=${id}`], {
        ...sharedVariables(vote, row.protocol),
        KAFKA_PROCESS_ROLES: role,
        KAFKA_LISTENERS: listeners,
      });
    start(1, 'controller', `VOTE://localhost:${vote}`);
    const broker = start(2, 'broker', `INSIDE://localhost:${inside}`);
    await broker.until('running', { timeoutMs });
    await expect.poll(async () => (await fetch(`http://localhost:${inside}/readyz`)).status, { timeout: timeoutMs }).toBe(200);

    expect(await probeUnauthenticated(vote)).toEqual(row.expected);
  },
);

test('the controller listener serves no unauthenticated client, even if another listener of the broker needs no login', {
  timeout: 120_000,
}, async () => {
  const [vote, inside, open] = (await freePorts(3)) as [number, number, number];
  const KAFKA_LISTENERS = `VOTE://localhost:${vote},INSIDE://localhost:${inside},OPEN://localhost:${open}`;
  await run(['broker', '--memory', '--id=1'], { ...sharedVariables(vote, 'SASL_PLAINTEXT'), KAFKA_LISTENERS }).until('running', {
    timeoutMs,
  });

  expect(await probeUnauthenticated(vote)).toEqual({ health: 200, topics: 403, isServed: false });
  expect((await fetch(`http://localhost:${open}/v1/topics`)).status).toBe(200);
});
