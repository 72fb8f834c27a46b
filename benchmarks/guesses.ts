import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { mainFile } from '#cli/testing.ts';
import { nodePlatform } from '#platform';
import { alterUserScramCredentials } from '#protocol/apis/alter-user-scram-credentials.ts';
import { createScramUpsertion, plainClient } from '#security';
import { BrokerClient } from '#transport';
import { BrokerProcesses } from '../test/support/broker-processes.ts';
import { type Attempt, type Outcome, tryHttp, tryPlain, tryWrongProof } from '../test/support/login-attempts.ts';
import { freePorts } from '../test/support/ports.ts';

const usage = `npm run benchmark guesses -- [--connections 1000] [--seconds 10] [--attack NAME] [--program src/main.ts]
Starts a broker and a gateway. Each connection sends a new wrong password as soon as it has a response. Prints how many guesses per second
were reported as wrong, after a warm-up of 3 s. Attacks: one-user, ten-addresses, many-users. --program selects another version.`;

const { values } = parseArgs({
  options: {
    connections: { type: 'string', default: '1000' },
    seconds: { type: 'string', default: '10' },
    attack: { type: 'string' },
    program: { type: 'string', default: mainFile },
    help: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const warmUpMs = 3_000;

const attacks: Record<string, (guess: number) => Pick<Attempt, 'user' | 'from'>> = {
  'one-user': () => ({ user: 'alice' }),
  'ten-addresses': (guess) => ({ user: 'alice', from: `127.0.0.${10 + (guess % 10)}` }),
  'many-users': (guess) => ({ user: `user${guess}` }),
};

for (const [name, attack] of Object.entries(attacks)) {
  if (values.attack !== undefined && values.attack !== name) continue;
  await using cluster = await startBroker();
  using gateway = await startGateway(cluster);
  const port = cluster.port(1);
  const paths = [
    // The gateway comes first, because it needs a session of the user before the guesses fill the queues of the broker.
    ['gateway', gateway.port, tryHttp],
    ['SCRAM', port, tryWrongProof],
    ['PLAIN', port, tryPlain],
    ['HTTP Basic', port, tryHttp],
  ] as const;
  for (const [path, port, logIn] of paths) {
    const rate = await measure((guess) => logIn({ port, password: `guess ${guess}`, ...attack(guess) }));
    console.log(`${name}, ${path}: ${rate.toFixed(1)} guesses/s`);
  }
}

/** Returns the number of wrong passwords per second. */
async function measure(logIn: (guess: number) => Promise<Outcome>): Promise<number> {
  const startsAt = performance.now() + warmUpMs;
  const endsAt = startsAt + Number(values.seconds) * 1000;
  let guesses = 0;
  let wrong = 0;
  const guessUntilEnd = async () => {
    while (performance.now() < endsAt) {
      const outcome = await logIn(guesses++).catch(() => 'retry');
      if (outcome === 'wrong' && performance.now() >= startsAt && performance.now() < endsAt) wrong += 1;
    }
  };
  await Promise.all(Array.from({ length: Number(values.connections) }, guessUntilEnd));
  return wrong / Number(values.seconds);
}

/** Starts a broker with the SCRAM user alice. */
async function startBroker(): Promise<BrokerProcesses> {
  const settings = [
    'listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512',
    'listener.name.plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="secret";',
  ];
  const cluster = await BrokerProcesses.start(1, { program: values.program, args: settings.map((setting) => `--config=${setting}`) });
  const platform = nodePlatform();
  const admin = new BrokerClient({ ...platform, clientId: 'admin', sasl: plainClient('admin', 'secret') });
  const salt = platform.random.bytes(24);
  const alice = await createScramUpsertion({ user: 'alice', password: 'secret', mechanism: 'SCRAM-SHA-512', iterations: 4096, salt });
  await admin.send({ host: '127.0.0.1', port: cluster.port(1) }, alterUserScramCredentials, { deletions: [], upsertions: [alice] });
  admin.close();
  return cluster;
}

/** Starts a gateway, and logs in as alice. Its cache then knows her password, which is the best case for an attacker. */
async function startGateway(cluster: BrokerProcesses): Promise<{ port: number } & Disposable> {
  const port = (await freePorts(1))[0]!;
  const file = join(cluster.directory, 'gateway.properties');
  writeFileSync(file, 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n');
  const flags = [`--bootstrap-servers=${cluster.bootstrap}`, `--command-config=${file}`, `--port=${port}`];
  const child = spawn(process.execPath, [values.program, 'gateway', ...flags], { stdio: 'ignore' });
  while ((await tryHttp({ port, user: 'alice', password: 'secret' }).catch(() => 'retry')) !== 'accepted') {
    if (child.exitCode !== null) throw new Error(`the gateway exited with code ${child.exitCode}`);
    await pause(200);
  }
  return { port, [Symbol.dispose]: () => void child.kill('SIGKILL') };
}
