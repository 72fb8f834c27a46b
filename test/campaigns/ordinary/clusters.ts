import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentialsIn } from '#certificates';
import { clientProperties } from '#certificates/client-settings.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { createScramSettings, KafkaProcesses } from '../../support/kafka-processes.ts';
import { LoadClients } from '../../support/load/clients.ts';
import { freePorts } from '../../support/ports.ts';
import { brokerIds, SecureCluster, timeoutMs } from '../../support/secure-cluster.ts';

export const layouts = [
  { name: 'one-plain', count: 1, isSecure: false },
  { name: 'three-plain', count: 3, isSecure: false },
  { name: 'one-secure', count: 1, isSecure: true },
  { name: 'three-secure', count: 3, isSecure: true },
] as const;
export type Layout = (typeof layouts)[number];

interface Brokers {
  /**
   * A name of the brokers' host that they do not advertise, like that of a load balancer. Clients then open a second connection to a
   * leader, on which kafkajs sends no ApiVersions.
   */
  readonly host: string;
  readonly ports: readonly number[];
  readonly security?: { readonly user: string; readonly password: string; readonly ca: string };
  /** Returns the logs of our brokers. */
  readonly logs?: () => string[];
}

export interface OrdinaryCluster {
  readonly brokerCount: number;
  readonly admin: LoadClients;
  /** The variable LOGIN of the programs. */
  readonly login: string;
  /** Returns the warnings and errors in the logs of our brokers. */
  warnings(): string[];
}

/** Starts brokers with default settings. `cleanup` stops them and deletes their data. */
export async function startCluster(layout: Layout, isKafka: boolean, cleanup: AsyncDisposableStack): Promise<OrdinaryCluster> {
  const startOurs = layout.isSecure ? startSecure : startPlain;
  const { host, ports, security, logs = () => [] } = await (isKafka ? startKafka : startOurs)(layout, cleanup);
  const brokers = ports.map((port) => `${host}:${port}`);
  const addresses = ports.map((port) => ({ host, port }));
  const properties = security === undefined ? `bootstrap.servers=${brokers}` : clientProperties(addresses, security, security.ca);

  const directory = mkdtempSync(join(tmpdir(), 'ordinary-'));
  cleanup.defer(() => rmSync(directory, { recursive: true }));
  const settingsFile = join(directory, 'client.properties');
  writeFileSync(settingsFile, properties);
  const admin = await LoadClients.connect(brokers.join(), security && settingsFile);
  cleanup.defer(() => admin.close());
  return {
    brokerCount: layout.count,
    admin,
    login: JSON.stringify({ brokers, ...security, properties }),
    warnings: () => logs().flatMap((log) => log.split('\n').filter((line) => /"level":"(warn|error)"/.test(line))),
  };
}

async function startPlain({ count }: Layout, cleanup: AsyncDisposableStack): Promise<Brokers> {
  const cluster = cleanup.use(await BrokerProcesses.start(count));
  return { host: '127.0.0.1', ports: cluster.ids.map((id) => cluster.port(id)), logs: () => cluster.ids.map((id) => cluster.stderr(id)) };
}

async function startSecure({ count }: Layout, cleanup: AsyncDisposableStack): Promise<Brokers> {
  const ports = await freePorts(count);
  const cluster = cleanup.use(new SecureCluster(ports, { args: [] }));
  await (await cluster.start(1)).untilError('the cluster is secure', timeoutMs);
  for (const id of brokerIds.slice(1, count)) await cluster.start(id, { joinToken: await cluster.command('join-token') });
  return {
    host: '127.0.0.1',
    ports,
    security: { ...credentialsIn(cluster.clientSettings)!, ca: cluster.securityFile(1, 'ca.pem') },
    logs: () => [...cluster.brokers.values()].map(({ errors }) => errors),
  };
}

async function startKafka({ count, isSecure }: Layout, cleanup: AsyncDisposableStack): Promise<Brokers> {
  const { security, properties, formatArgs } = await createScramSettings();
  const kafka = await KafkaProcesses.start(count, {
    startMs: 300_000,
    properties: { 'offsets.topic.replication.factor': count, ...(isSecure && properties) },
    formatArgs,
  });
  cleanup.defer(() => kafka.stop());
  return { host: 'localhost', ports: kafka.ids.map((id) => kafka.portsOf(id).clients), ...(isSecure && { security }) };
}
