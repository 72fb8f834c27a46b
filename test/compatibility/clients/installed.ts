import { existsSync, globSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** The folder of installed third-party programs, which git ignores. */
export const cacheDirectory = join(import.meta.dirname, '.cache');

/** PostgreSQL's packages are unpacked here, if the machine has no PostgreSQL. */
export const unpackedPostgres = join(cacheDirectory, 'postgres-server');

/** The paths of third-party programs, if they are installed. `npm run test:install` installs missing ones. */
export const thirdParty = {
  kcat: findOnPath('kcat'),
  kafkaTools: existsSync(join(cacheDirectory, 'java', '.installed')) ? join(cacheDirectory, 'java') : undefined,
  mirrorMaker: existsSync(join(cacheDirectory, 'mirror-maker', '.installed')) ? join(cacheDirectory, 'mirror-maker') : undefined,
  deadLetterWriters: existsSync(join(cacheDirectory, 'dead-letters', '.installed')) ? join(cacheDirectory, 'dead-letters') : undefined,
  avro: existsSync(join(cacheDirectory, 'avro', 'AvroOracle.class')) ? join(cacheDirectory, 'avro') : undefined,
  schemaFiles: existsSync(join(cacheDirectory, 'schema-files', '.wheels')) ? join(cacheDirectory, 'schema-files') : undefined,
  javaPrograms: pathIfExists(join(cacheDirectory, 'java-programs')),
  python: existsSync(join(cacheDirectory, 'python', '.installed')) ? join(cacheDirectory, 'python', 'bin', 'python') : undefined,
  franz: pathIfExists(join(cacheDirectory, 'go', 'franz')),
  franzTransactions: pathIfExists(join(cacheDirectory, 'go', 'franz-transactions')),
  franzBenchmark: pathIfExists(join(cacheDirectory, 'go', 'franz-benchmark')),
  franzLogin: pathIfExists(join(cacheDirectory, 'go', 'franz-login')),
  franzRegistry: pathIfExists(join(cacheDirectory, 'go', 'franz-registry')),
  franzRelay: pathIfExists(join(cacheDirectory, 'go', 'franz-relay')),
  franzTests: pathIfExists(join(cacheDirectory, 'go', 'franz-tests')),
  kafkaGo: pathIfExists(join(cacheDirectory, 'go', 'kafka-go')),
  goPlain: pathIfExists(join(cacheDirectory, 'go', 'plain')),
  sarama: pathIfExists(join(cacheDirectory, 'go', 'sarama')),
  saramaLogin: pathIfExists(join(cacheDirectory, 'go', 'sarama-login')),
  saramaPlain: pathIfExists(join(cacheDirectory, 'go', 'sarama-plain')),
  rustCrates: existsSync(join(cacheDirectory, 'rust', '.installed')) ? join(cacheDirectory, 'rust') : undefined,
  registryClients: pathIfExists(join(cacheDirectory, 'registry', '.installed')),
  confluentJavaScript: pathIfExists(join(cacheDirectory, 'confluent', '.installed')),
  postgres: findPostgres(),
  postgresClients: pathIfExists(join(cacheDirectory, 'postgres', '.installed')),
  libreOffice: findOnPath('soffice'),
  xvfb: findOnPath('Xvfb'),
  xdotool: findOnPath('xdotool'),
  zsh: findOnPath('zsh'),
  fish: findOnPath('fish'),
  prometheus: findOnPath('prometheus') ?? pathIfExists(join(cacheDirectory, 'prometheus', 'usr', 'bin', 'prometheus')),
} as const;

export type ThirdPartyProgram = keyof typeof thirdParty;

const programDescriptions: Record<ThirdPartyProgram, string> = {
  kcat: 'kcat (librdkafka)',
  kafkaTools: "Apache Kafka's command line tools",
  mirrorMaker: 'MirrorMaker 2',
  deadLetterWriters: 'Spring Kafka and Kafka Connect',
  avro: 'Apache Avro for Java',
  schemaFiles: 'public schema files',
  javaPrograms: "programs for Apache Kafka's clients",
  python: 'aiokafka, confluent-kafka, kafka-python and DuckDB (Python)',
  franz: 'franz-go',
  franzTransactions: 'franz-go with transactions',
  franzBenchmark: 'franz-go for the benchmarks',
  franzLogin: 'franz-go with TLS and logins',
  franzRegistry: "franz-go's schema registry client",
  franzRelay: 'the relays in franz-go',
  franzTests: "franz-go's own tests",
  kafkaGo: 'kafka-go',
  goPlain: 'the plain producers in franz-go and sarama',
  sarama: 'sarama',
  saramaLogin: 'sarama with TLS and logins',
  saramaPlain: 'sarama with default settings',
  rustCrates: 'rskafka (Rust)',
  registryClients: 'schema registry clients for Node.js',
  confluentJavaScript: "Confluent's JavaScript client",
  postgres: 'PostgreSQL',
  postgresClients: 'NestJS and pg, for PostgreSQL',
  libreOffice: 'LibreOffice Calc',
  xvfb: 'Xvfb',
  xdotool: 'xdotool',
  zsh: 'zsh',
  fish: 'fish',
  prometheus: 'Prometheus and promtool',
};

/** Returns a line for each third-party program that is not installed, with the command that installs it. */
export function missingPrograms(): string[] {
  const missing = (Object.keys(thirdParty) as ThirdPartyProgram[]).filter((name) => thirdParty[name] === undefined);
  return missing.map((name) => `not installed: ${programDescriptions[name]}. Run npm run test:install.`);
}

function pathIfExists(path: string): string | undefined {
  return existsSync(path) ? path : undefined;
}

/** Returns the folder with PostgreSQL's programs. Debian does not put it on PATH. */
function findPostgres(): string | undefined {
  const inDebian = (root: string) => globSync('usr/lib/postgresql/*/bin', { cwd: root }).map((folder) => join(root, folder));
  const folders = [...inDebian('/'), ...(process.env['PATH']?.split(delimiter) ?? []), ...inDebian(unpackedPostgres)];
  return folders.find((folder) => ['initdb', 'psql'].every((program) => existsSync(join(folder, program))));
}

function findOnPath(command: string): string | undefined {
  const directories = process.env['PATH']?.split(delimiter) ?? [];
  return directories.some((directory) => existsSync(join(directory, command))) ? command : undefined;
}
