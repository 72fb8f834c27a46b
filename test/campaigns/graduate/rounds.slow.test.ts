import { expect, test } from 'vitest';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { runRounds } from './rounds.ts';

test.runIf(thirdParty.kafkaTools !== undefined)(
  'a cluster with TLS and logins moves to Apache Kafka and back under load, and loses, duplicates and changes nothing',
  async () => {
    expect(
      await runRounds({ brokers: 3, isSecure: true, rounds: 1, seed: 1, loadMs: 1_000, progress: (line) => console.log(line) }),
    ).toEqual([]);
  },
  600_000,
);
