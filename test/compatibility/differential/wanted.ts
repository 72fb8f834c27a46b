import { thirdParty } from '../clients/installed.ts';

/** True for `npm run test:differential`. The comparison starts Apache Kafka and takes minutes, so `npm test` skips it. */
export const isWanted = process.env['DIFFERENTIAL'] !== undefined;

if (isWanted && thirdParty.kafkaTools === undefined) {
  process.stdout.write(
    'skipped: the comparison with Apache Kafka, which needs Java 17 and mvn. To install it: npm run test:clients:install\n',
  );
}
