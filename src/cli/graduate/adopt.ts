import { dirname } from 'node:path';
import { brokerConfigs, type EndpointImage, encodeRecord, listenerConfigDefinition, metadataVersionOf } from '#metadata';
import { parseProperties } from '#notation';
import { type Address, type Disk, formatAddress, isLoopback } from '#platform';
import type { SecurityFiles } from '#security';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printExplanation, printNotice } from '../print.ts';
import { quoteForShell } from '../quote-for-shell.ts';
import { cancelGoals } from './cancel-goals.ts';
import { clientEndpoints, replicationSettings, withoutBrokers } from './kafka-properties.ts';
import { readListenHosts, readOwnSecuritySettings, settingsFromKafka } from './saved-settings.ts';
import { securityAfterAdopt } from './security-settings.ts';
import { type StoppedBroker, withStoppedCluster } from './stopped-cluster.ts';
import { refuseTieredTopics } from './tiered-topics.ts';

export interface AdoptFlags {
  readonly json?: boolean;
}

interface AdoptedBroker extends Address {
  readonly id: number;
  readonly directory: string;
  readonly isSecure: boolean;
  /** The addresses to listen on, if the broker is reachable from other machines. */
  readonly listenHosts: readonly string[];
  /** Settings of Apache Kafka that differ from the defaults here. */
  readonly settings: ReadonlyMap<string, string>;
}

/**
 * `adopt`: prepares the data of Apache Kafka for this program. Controllers use the client ports again, because brokers here need only one
 * port.
 */
export async function adopt(paths: readonly string[], { json = false }: AdoptFlags): Promise<ExitCode> {
  const brokers = await withStoppedCluster(paths, async ({ quorum, image, disk, brokers: stopped }) => {
    refuseTieredTopics(image);
    const addresses = new Map(stopped.map((broker) => [broker.id, clientEndpoints(broker)[0]!]));
    const goals = cancelGoals(image, 'kafka-lite-cluster');
    for (const notice of goals.notices) printNotice(`note: ${notice}`);
    const records = goals.records.map((record) => encodeRecord(record, metadataVersionOf(image)));
    await quorum.change((id) => addresses.get(id)!, records);
    for (const { security } of stopped) await security?.moveFor('kafka-lite-cluster');
    const adopted = stopped.map((broker) => adoptedBroker(broker, stopped.length, disk));
    if (image.acls.size > 0 && adopted.some(({ isSecure, settings }) => !isSecure && !settings.has('authorizer.class.name')))
      printNotice('note: The cluster has ACLs. To enforce them, add authorizer.class.name and super.users to the commands below.');
    return adopted;
  });
  const commands = startCommands(brokers);
  if (json) {
    print(`${JSON.stringify({ brokers: brokers.map(({ id, directory, host, port }) => ({ id, directory, host, port })), commands })}\n`);
    return exitCodes.ok;
  }
  const each = commands.length === 1 ? 'Start the cluster' : 'Start each broker in its own terminal';
  printExplanation(`The data is ready. ${each}:\n\n${commands.map((command) => `  ${command}`).join('\n')}\n`);
  return exitCodes.ok;
}

function adoptedBroker(broker: StoppedBroker, count: number, disk: Disk): AdoptedBroker {
  const { id, directory, security } = broker;
  const [first, ...others] = clientEndpoints(broker) as [EndpointImage, ...EndpointImage[]];
  const { host, port } = first;
  for (const other of others) printNotice(`note: The command below does not start the listener ${other.name} of broker ${id}.`);
  const chosen = new Map(Object.entries(replicationSettings(count)));
  const settings = settingsFromKafka(disk, directory);
  for (const [name, value] of settings) if (chosen.get(name) === value) settings.delete(name);
  const superUsers = withoutBrokers(settings.get('super.users') ?? '');
  if (superUsers === (parseProperties(security?.find('settings') ?? '').get('super.users') ?? '')) settings.delete('super.users');
  else settings.set('super.users', superUsers);
  if (security !== undefined) settings.delete('authorizer.class.name');
  if (security !== undefined) for (const [name, value] of adoptedSecurity(broker, security, first, disk)) settings.set(name, value);
  const hosts = readListenHosts(disk, directory, first.name);
  const listenHosts = hosts.length === 0 || hosts.includes('0.0.0.0') ? ['0.0.0.0'] : hosts;
  return { id, directory, host, port, isSecure: security !== undefined, listenHosts, settings };
}

/** Returns the user's security settings for the start command. Lists those that are removed, and the secrets, which it never prints. */
function adoptedSecurity(broker: StoppedBroker, files: SecurityFiles, listener: EndpointImage, disk: Disk): Map<string, string> {
  const newName = files.brokerSettings().get('security.inter.broker.protocol')!;
  const { settings, removed } = securityAfterAdopt(readOwnSecuritySettings(disk, broker), listener, newName);
  for (const name of removed) printNotice(`note: Removed the setting ${name} from broker ${broker.id}, because it has no such listener.`);
  for (const name of [...settings.keys()]) {
    const type = (brokerConfigs.get(name) ?? listenerConfigDefinition(name))?.type;
    if (type !== undefined && type !== 'password') continue;
    settings.delete(name);
    const advice = type === undefined ? 'This program does not have it' : 'It is secret: add it with --properties=FILE';
    printNotice(`note: The command below lacks the setting ${name} of broker ${broker.id}. ${advice}.`);
  }
  return settings;
}

/** The commands that start the cluster: `up` if it can start these brokers, otherwise one command for each broker. */
function startCommands(brokers: readonly AdoptedBroker[]): string[] {
  const [first] = brokers as [AdoptedBroker];
  const parent = dirname(first.directory);
  const settings = configFlags(first);
  const canUseUp = brokers.every(
    (broker, index) =>
      broker.id === index + 1 &&
      broker.port === first.port + index &&
      broker.directory === `${parent}/${broker.id}` &&
      isLoopback(broker.host) &&
      configFlags(broker) === settings,
  );
  if (canUseUp) return [`kafka-lite-cluster up --count=${brokers.length} --port=${first.port} --data=${quoteForShell(parent)}${settings}`];
  return brokers.map((broker) => {
    const peers = brokers.filter((other) => other !== broker).map(formatAddress);
    const flags = [
      `--id=${broker.id}`,
      `--port=${broker.port}`,
      `--data=${quoteForShell(broker.directory)}`,
      ...(peers.length === 0 ? [] : [`--peers=${peers.join()}`]),
      ...(isLoopback(broker.host)
        ? []
        : [
            `--advertise=${broker.host}`,
            ...broker.listenHosts.map((host) => `--listen=${host}`),
            ...(broker.isSecure ? [] : ['--insecure']),
          ]),
    ];
    return `kafka-lite-cluster broker ${flags.join(' ')}${configFlags(broker)}`;
  });
}

function configFlags({ settings }: AdoptedBroker): string {
  return [...settings].map(([name, value]) => ` --config=${quoteForShell(`${name}=${value}`)}`).join('');
}
