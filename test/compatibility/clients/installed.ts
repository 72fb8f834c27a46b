import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

const cacheDirectory = join(import.meta.dirname, '.cache');

/** The paths of third-party programs, if they are installed. `npm run test:clients:install` installs missing ones. */
export const thirdParty = {
  kcat: findOnPath('kcat'),
  kafkaTools: existsSync(join(cacheDirectory, 'java', '.installed')) ? join(cacheDirectory, 'java') : undefined,
  mirrorMaker: existsSync(join(cacheDirectory, 'mirror-maker', '.installed')) ? join(cacheDirectory, 'mirror-maker') : undefined,
  javaPrograms: pathIfExists(join(cacheDirectory, 'java-programs')),
  python: existsSync(join(cacheDirectory, 'python', '.installed')) ? join(cacheDirectory, 'python', 'bin', 'python') : undefined,
  franz: pathIfExists(join(cacheDirectory, 'go', 'franz')),
  franzTransactions: pathIfExists(join(cacheDirectory, 'go', 'franz-transactions')),
  franzLogin: pathIfExists(join(cacheDirectory, 'go', 'franz-login')),
  franzTests: pathIfExists(join(cacheDirectory, 'go', 'franz-tests')),
  sarama: pathIfExists(join(cacheDirectory, 'go', 'sarama')),
  saramaLogin: pathIfExists(join(cacheDirectory, 'go', 'sarama-login')),
  zsh: findOnPath('zsh'),
  fish: findOnPath('fish'),
  prometheus: findOnPath('prometheus') ?? pathIfExists(join(cacheDirectory, 'prometheus', 'usr', 'bin', 'prometheus')),
} as const;

/** True for `npm run test:clients`. Tests with this condition take minutes, so `npm test` skips them. */
export const areClientTestsWanted = ['quick', 'all', 'long'].includes(process.env['CLIENTS'] ?? '');

/**
 * True for `npm run test:clients`, but not for `npm run test:clients:quick`. Tests with this condition kill brokers while each client runs,
 * or compare our brokers with Apache Kafka. They take half of the total time.
 */
export const areThoroughTestsWanted = ['all', 'long'].includes(process.env['CLIENTS'] ?? '');

/** True for `npm run test:clients:long`. Each test with this condition takes a minute. */
export const areLongTestsWanted = process.env['CLIENTS'] === 'long';

export type ThirdPartyProgram = keyof typeof thirdParty;

const programDescriptions: Record<ThirdPartyProgram, string> = {
  kcat: 'kcat (librdkafka)',
  kafkaTools: "Apache Kafka's command line tools",
  mirrorMaker: 'MirrorMaker 2',
  javaPrograms: "programs for Apache Kafka's clients",
  python: 'aiokafka and confluent-kafka (Python)',
  franz: 'franz-go',
  franzTransactions: 'franz-go with transactions',
  franzLogin: 'franz-go with TLS and logins',
  franzTests: "franz-go's own tests",
  sarama: 'sarama',
  saramaLogin: 'sarama with TLS and logins',
  zsh: 'zsh',
  fish: 'fish',
  prometheus: 'Prometheus and promtool',
};

/** Lists the third-party programs that this test run does not use, with the commands that install or test them. */
export function skippedClients(): string[] {
  const all = Object.keys(thirdParty) as ThirdPartyProgram[];
  const missing = all.filter((name) => thirdParty[name] === undefined);
  const lines = missing.map((name) => `skipped: ${programDescriptions[name]}. To install it: npm run test:clients:install`);
  if (!areClientTestsWanted && missing.length < all.length) {
    const installed = all.filter((name) => thirdParty[name] !== undefined).map((name) => programDescriptions[name]);
    lines.push(`skipped, though installed: ${installed.join(', ')}. To run these tests: npm run test:clients`);
  }
  return lines;
}

function pathIfExists(path: string): string | undefined {
  return existsSync(path) ? path : undefined;
}

function findOnPath(command: string): string | undefined {
  return spawnSync(command, ['-V'], { stdio: 'ignore' }).error === undefined ? command : undefined;
}
