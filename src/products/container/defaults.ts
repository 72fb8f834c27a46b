import { isLoopback } from '#platform';
import { splitList } from '#text';
import type { SetUp } from './set-up.ts';

const source = 'the default of the image';
const defaultPort = '9092';

/**
 * Variables that contain a shell command, which other Kafka images run to get the value of a setting. Maps each variable to that setting.
 */
const commandVariables: Readonly<Record<string, string>> = {
  BROKER_ID_COMMAND: 'node.id',
  KAFKA_BROKER_ID_COMMAND: 'node.id',
  KAFKA_NODE_ID_COMMAND: 'node.id',
  KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND: 'controller.quorum.voters',
  HOSTNAME_COMMAND: 'advertised.listeners',
  PORT_COMMAND: 'advertised.listeners',
  RACK_COMMAND: 'broker.rack',
};

export function refuseCommands(setUp: SetUp): void {
  for (const [variable, setting] of Object.entries(commandVariables)) {
    if (setUp.variable(variable) === undefined) continue;
    setUp.refuse(
      `${variable}: this image runs no commands from variables. Remove it, and set the value:`,
      `${setUp.variableOf(setting)}: ...`,
    );
  }
}

/**
 * Fills in a missing node id with the id of the only voter, or with 1. If the id is missing and the cluster has several nodes, refuses to
 * start.
 */
export function fillNodeId(setUp: SetUp): void {
  if (setUp.get('node.id') !== undefined || setUp.get('broker.id') !== undefined) return;
  const voters = splitList(setUp.get('controller.quorum.voters'));
  if (voters.length > 1 || setUp.get('process.roles') === 'broker' || setUp.get('controller.quorum.bootstrap.servers')?.includes(','))
    setUp.refuse('The cluster has several nodes, but this one has no id. Give each node its own:', `${setUp.variableOf('node.id')}: ...`);
  setUp.fill('node.id', /^\d+(?=@)/.exec(voters[0] ?? '')?.[0] ?? '1', source);
}

/**
 * Fills in `advertised.listeners` from the legacy settings that Kafka had before 3.0. Fills in `listeners` in the same way as other Kafka
 * images.
 * @returns whether the user has configured listeners in any of these ways
 */
export function fillListeners(setUp: SetUp): boolean {
  const old = (suffix: string) => setUp.variable(`KAFKA_${suffix}`) ?? setUp.variable(`KAFKA_CFG_${suffix}`);
  // Accept only a numeric port, because Kubernetes may set KAFKA_PORT to a URL.
  const ownPort = /^\d+$/.exec(old('PORT') ?? old('PORT_NUMBER') ?? '')?.[0];
  const port = /(?:^|,)\s*PLAINTEXT:\/\/[^,]*:(\d+)/.exec(setUp.get('listeners') ?? '')?.[1] ?? ownPort ?? defaultPort;
  const host = old('ADVERTISED_HOST_NAME');
  const advertised = splitList(setUp.get('advertised.listeners'));
  if (host !== undefined && setUp.protocols().has('PLAINTEXT'))
    setUp.fill('advertised.listeners', `PLAINTEXT://${host}:${old('ADVERTISED_PORT') ?? port}`, 'KAFKA_ADVERTISED_HOST_NAME');
  const isConfigured = setUp.get('listeners') !== undefined || setUp.get('advertised.listeners') !== undefined;
  // Bitnami's image listens on its default port, regardless of the advertised port. Other Kafka images listen on the advertised ports.
  const hasDefaultPort =
    advertised.length === 0 || (setUp.isForBitnami && advertised.length === 1 && advertised[0]!.startsWith('PLAINTEXT:'));
  const forClients = hasDefaultPort ? [`PLAINTEXT://:${port}`] : advertised.map((entry) => entry.replace(/:\/\/.*:/, '://:'));
  const listeners = [...(setUp.get('process.roles') === 'controller' ? [] : forClients)];
  const controller = controllerListener(setUp);
  if (controller !== undefined && !listeners.some((entry) => entry.endsWith(controller.slice(controller.lastIndexOf(':')))))
    listeners.push(controller);
  setUp.fill('listeners', listeners.join(), hasDefaultPort ? source : setUp.sourceOf('advertised.listeners'));
  return isConfigured;
}

/**
 * Warns if the voters are in several containers, but this broker advertises a loopback address to the other brokers. Our brokers then never
 * form a cluster. Apache Kafka starts with these settings, but cannot replicate.
 */
export function warnAboutLocalAddress(setUp: SetUp): void {
  const hosts = splitList(setUp.get('controller.quorum.voters')).map((voter) => voter.replace(/^\d+@|:\d+$/g, ''));
  const { host, port } = setUp.interBrokerAddress();
  if (hosts.length < 2 || hosts.some(isLoopback) || !isLoopback(host) || setUp.get('process.roles') === 'controller') return;
  setUp.notes.push(
    `brokers in other containers cannot reach ${host}:${port}. Add a listener with the name of this service to ${setUp.variableOf('listeners')} and ${setUp.variableOf('advertised.listeners')}, and name it in ${setUp.variableOf('inter.broker.listener.name')}.`,
  );
}

/** Builds the controller listener from this node's port in `controller.quorum.voters`. */
function controllerListener(setUp: SetUp): string | undefined {
  const id = setUp.get('node.id') ?? setUp.get('broker.id');
  const voters = splitList(setUp.get('controller.quorum.voters'));
  const port = voters.find((voter) => voter.startsWith(`${id}@`))?.replace(/.*:/, '');
  const [name] = splitList(setUp.get('controller.listener.names'));
  return port === undefined || name === undefined ? undefined : `${name}://:${port}`;
}
