import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { alterUserScramCredentials } from '#protocol/apis/alter-user-scram-credentials.ts';
import { describeCluster } from '#protocol/apis/describe-cluster.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { createScramUpsertion, scramClient } from '#security';
import type { SaslExchange } from '#transport';
import { thirdParty } from '../clients/installed.ts';
import { loginDifferences } from './accepted.ts';
import { BrokerPair } from './brokers.ts';
import { differences } from './compare.ts';
import { DifferenceCheck } from './difference-check.ts';
import { type Outcome, Side } from './side.ts';

const mechanism = 'SCRAM-SHA-256';
const plainModule = 'org.apache.kafka.common.security.plain.PlainLoginModule';
const settings = {
  'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,BROKERS:PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms': `PLAIN,${mechanism}`,
  'listener.name.plaintext.plain.sasl.jaas.config': `${plainModule} required user_admin="secret";`,
  'listener.name.plaintext.scram-sha-256.sasl.jaas.config': 'org.apache.kafka.common.security.scram.ScramLoginModule required;',
};

describe.runIf(thirdParty.kafkaTools !== undefined)('comparing our broker and Apache Kafka with logins', () => {
  let both: BrokerPair;
  beforeAll(async () => {
    both = await BrokerPair.start(settings);
  }, 600_000);
  afterAll(async () => {
    await both?.stop();
  });

  test("after a user's credential changes, an open connection behaves as in Apache Kafka, except as documented", async () => {
    const check = new DifferenceCheck(loginDifferences);

    for (const change of ['the user was removed', 'the password was changed'] as const) {
      const [ours, kafka] = [await sendRequestAfter(change, both.ports.ours), await sendRequestAfter(change, both.ports.kafka)];
      expect(check.observe(differences(`send a request after ${change}:`, ours, kafka))).toEqual([]);
    }

    expect(check.findWrongRows()).toEqual([]);
  }, 180_000);
});

/** Logs in as a new user, and changes the user's credential. Once logins fail, sends a request on the old connection. */
async function sendRequestAfter(change: 'the user was removed' | 'the password was changed', port: number): Promise<Outcome> {
  const user = change.replaceAll(' ', '-');
  const credential = (password: string) => createScramUpsertion({ user, password, mechanism, iterations: 4096, salt: Buffer.from('salt') });
  const [admin, client, probe] = [new Side(port), new Side(port), new Side(port)];
  const logInAsUser = (side: Side) =>
    logIn(
      side,
      mechanism,
      scramClient({ mechanism, user, password: 'old', random: new SeededRandom(1) }).start({ host: 'localhost', port }),
    );
  const plain: SaslExchange = { next: (challenge) => (challenge === undefined ? Buffer.from('\0admin\0secret') : undefined) };
  expect(await logIn(admin, 'PLAIN', plain)).toBe(true);
  await admin.ask(alterUserScramCredentials, 0, { deletions: [], upsertions: [await credential('old')] });
  await expect.poll(() => logInAsUser(client)).toBe(true);

  await admin.ask(
    alterUserScramCredentials,
    0,
    change === 'the user was removed'
      ? { deletions: [{ name: user, mechanism: 1 }], upsertions: [] }
      : { deletions: [], upsertions: [await credential('new')] },
  );
  await expect.poll(() => logInAsUser(probe)).toBe(false);

  const outcome = await client.ask(describeCluster, 0, { includeClusterAuthorizedOperations: false });
  for (const side of [admin, client, probe]) side.close();
  return outcome;
}

/** Logs in on a new connection. @returns whether the broker has accepted the login */
async function logIn(side: Side, mechanism: string, exchange: SaslExchange): Promise<boolean> {
  side.close();
  await side.ask(saslHandshake, 1, { mechanism });
  for (let authBytes = await exchange.next(undefined); authBytes !== undefined;) {
    const response = await side.ask(saslAuthenticate, 2, { authBytes });
    if (typeof response === 'string' || response.errorCode !== 'NONE') return false;
    authBytes = await exchange.next(response.authBytes);
  }
  return true;
}
