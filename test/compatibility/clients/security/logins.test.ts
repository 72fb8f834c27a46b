import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type ClientMechanism, type KafkaCluster, startCluster } from '#embed';
import { runSuccessfully } from '../../../support/processes.ts';
import { goProgram, javaProgram, nodeProgram, onlyInstalled, type Program, pythonProgram } from '../programs.ts';

/** Each client logs in over TLS in every way that it supports, with exactly the ACLs that it needs. */
const programs = onlyInstalled([
  javaProgram('Java', 'LoginProgram'),
  pythonProgram('confluent-kafka', 'confluent_login.py'),
  pythonProgram('aiokafka', 'aiokafka_login.py'),
  goProgram('franz-go', 'franzLogin'),
  goProgram('sarama', 'saramaLogin'),
  nodeProgram('kafkajs', 'kafkajs-login.ts'),
  nodeProgram('@platformatic/kafka', 'platformatic-login.ts'),
]);
const mechanisms: readonly ClientMechanism[] = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER'];
const users = { alice: 'secret' };
const topics = ['orders', 'salaries'];
const acls = [
  { user: 'alice', topic: 'orders', allow: ['read', 'write'] },
  { user: 'alice', group: 'billing*', allow: 'read' },
] as const;

/** Runs the steps of a client program. Returns a line for each step. */
async function runLogin(
  program: Program,
  cluster: KafkaCluster,
  steps: readonly string[],
  { mechanism, password }: { mechanism?: ClientMechanism; password?: string } = {},
): Promise<string[]> {
  const { platformatic, java, librdkafka } = cluster.clientSettings('alice', { mechanism: mechanism ?? 'SCRAM-SHA-256' });
  const { mechanism: sasl, username: user, ...secrets } = platformatic.sasl ?? {};
  const login = { brokers: cluster.brokers, ...platformatic.tls, mechanism: sasl, user, ...secrets, java, librdkafka };
  const replaced = password === undefined ? login : JSON.parse(JSON.stringify(login).replaceAll(users.alice, password));
  const env = { ...process.env, LOGIN: JSON.stringify(replaced) };
  return (await runSuccessfully(program.command, [...program.before, ...steps], { env })).trim().split('\n');
}

describe('client logins from other languages', { timeout: 120_000 }, () => {
  let withPasswords: KafkaCluster;
  let withCertificates: KafkaCluster;
  beforeAll(async () => {
    withPasswords = await startCluster({ topics, security: { users, acls } });
    withCertificates = await startCluster({ topics, security: { users, acls, login: 'certificate' } });
  });
  afterAll(async () => {
    await withPasswords?.close();
    await withCertificates?.close();
  });

  describe.each(programs)('$client', (program) => {
    const group = `billing-${program.client}`;

    test.each(mechanisms)('logs in with %s, writes and reads', async (mechanism) => {
      const steps = ['produce orders', `consume orders ${group}-${mechanism}`];

      expect(await runLogin(program, withPasswords, steps, { mechanism })).toEqual(['ok', 'ok']);
    });

    test('logs in with a certificate, writes and reads', async () => {
      expect(await runLogin(program, withCertificates, ['produce orders', `consume orders ${group}`])).toEqual(['ok', 'ok']);
    });

    test('the client reports an error if it lacks the ACL for the topic or for the group', async () => {
      const [produced, consumed, joined] = await runLogin(program, withPasswords, [
        'produce salaries',
        `consume salaries ${group}-denied`,
        'consume orders payroll',
      ]);

      expect(produced).toMatch(/^failed .*(topic.*authori[sz]|authori[sz].*topic)/i);
      expect(consumed).toMatch(/^failed .*(topic.*authori[sz]|authori[sz].*topic)/i);
      // kafkajs does not report why it found no coordinator.
      expect(joined).toMatch(/^failed .*(group.*authori[sz]|authori[sz].*group|find group coordinator)/i);
    });

    test('reports a wrong password', async () => {
      expect(await runLogin(program, withPasswords, ['produce orders'], { password: 'guess' })).toEqual([
        expect.stringMatching(/^failed .*(authentication|invalid credentials)/i),
      ]);
    });
  });
});
