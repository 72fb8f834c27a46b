import type { ScramMechanism } from '#metadata';
import { type Address, type Disk, type Environment, ignoreError, type Platform, readTextIfExists, sleep } from '#platform';

/**
 * Path of a broker's health file, which deploy/docker/healthcheck.sh reads. Files in /dev/shm are writable in a read-only container, and
 * disappear when it restarts.
 */
const healthFileOf = (id: number) => `/dev/shm/kafka-lite-cluster.health.${id}`;
const brokersFile = '/dev/shm/kafka-lite-cluster.brokers';
const addressFile = '/dev/shm/kafka-lite-cluster.address';
const usersFile = '/dev/shm/kafka-lite-cluster.users';
const startFile = '/dev/shm/kafka-lite-cluster.start';

const healthIntervalMs = 1_000;
const startIntervalMs = 50;

/** Whether this process runs in our image. */
export function runsInImage(environment: Environment): boolean {
  return environment['KAFKA_LITE_CONTAINER'] === 'true';
}

/**
 * Registers these brokers as the container's brokers, so that the health check waits for them.
 * @returns false if other brokers are already registered. They stay registered, so that a broker started with `docker exec` does not
 * replace them
 */
export async function expectBrokers(disk: Disk, ids: readonly number[]): Promise<boolean> {
  if ((readTextIfExists(disk, brokersFile) ?? ids.join()) !== ids.join()) return false;
  await tryToSave(disk, brokersFile, ids.join());
  await Promise.all(ids.map((id) => saveHealth(disk, id, 'it has not started yet')));
  return true;
}

/** Whether the container's health check waits for exactly the brokers 1 to `count`. See {@link expectBrokers}. */
export function expectsCluster(disk: Disk, count: number): boolean {
  return readTextIfExists(disk, brokersFile) === Array.from({ length: count }, (_, index) => index + 1).join();
}

/**
 * Reports a broker's health to the container's health check, until the process ends. The check reads a file, because a listener may require
 * a login or a client certificate. The broker rewrites the file every second, so the check also notices a broker that hangs.
 * @param findFailure decides whether the broker is healthy, in the same way as /readyz
 * @param announce called with the line that Testcontainers waits for, once the broker serves requests
 */
export async function reportHealth(
  { clock, disk }: Pick<Platform, 'clock' | 'disk'>,
  id: number,
  findFailure: () => Promise<{ status: string; why: string } | undefined>,
  announce: (line: string) => void,
): Promise<never> {
  let isAnnounced = false;
  for (;;) {
    const failure = await findFailure();
    await saveHealth(disk, id, failure?.why ?? 'ready');
    if (failure?.status !== 'not-ready' && !isAnnounced) {
      isAnnounced = true;
      announce(
        `Ready. In Kafka's words: [KafkaServer id=${id}] started (kafka.server.KafkaServer), Transitioning from RECOVERY to RUNNING, Kafka Server started`,
      );
    }
    await sleep(clock, isAnnounced ? healthIntervalMs : startIntervalMs);
  }
}

function saveHealth(disk: Disk, id: number, health: string): Promise<void> {
  return tryToSave(disk, healthFileOf(id), `${health}\n`);
}

/** Saves a status file. Ignores a failure, because a broker also works without its status files. */
function tryToSave(disk: Disk, path: string, text: string): Promise<void> {
  return disk.replace(path, Buffer.from(text)).catch(ignoreError);
}

/** How the commands in a container reach its brokers. */
interface Contact {
  readonly bootstrapServers: string;
  /**
   * Maps the advertised address to the listener's address. The advertised port may be a published port, which works only outside the
   * container. So commands inside the container connect to the listener instead.
   */
  readonly route?: { readonly advertised: Address; readonly listener: Address };
}

/**
 * Saves the address of this container's broker. Commands use the saved address if the user gives no address, or only a ZooKeeper address.
 */
export async function saveBrokerAddress(
  { disk }: Pick<Platform, 'disk'>,
  bootstrapServers: string,
  route?: Contact['route'],
): Promise<void> {
  await tryToSave(disk, addressFile, JSON.stringify({ bootstrapServers, route }));
}

/** Returns the address that {@link saveBrokerAddress} has saved, if any. */
export function readBrokerAddress(disk: Disk): string | undefined {
  return readContact(disk).bootstrapServers;
}

/** Returns the route that {@link saveBrokerAddress} has saved, if any. */
export function readBrokerRoute(disk: Disk): Contact['route'] {
  return readContact(disk).route;
}

function readContact(disk: Disk): Partial<Contact> {
  return JSON.parse(readTextIfExists(disk, addressFile) ?? '{}');
}

/** The password of a user for one SCRAM mechanism. */
export interface FormattedUser {
  readonly name: string;
  readonly mechanism: ScramMechanism;
  readonly password: string;
}

/** Saves users for the broker that starts next in this container. */
export async function saveFormattedUsers(disk: Disk, users: readonly FormattedUser[]): Promise<void> {
  await disk.replace(usersFile, Buffer.from(JSON.stringify([...readFormattedUsers(disk), ...users])), 'create-private');
}

/** Returns the users that {@link saveFormattedUsers} has saved. Later entries override earlier entries. */
export function readFormattedUsers(disk: Disk): FormattedUser[] {
  return JSON.parse(readTextIfExists(disk, usersFile) ?? '[]');
}

/**
 * Marks the broker as started, so that tools know it is too late for {@link saveFormattedUsers}. A broker calls this before it reads the
 * users.
 */
export async function markBrokerStart(disk: Disk): Promise<void> {
  await tryToSave(disk, startFile, '');
}

/** Whether a broker in this container has called {@link markBrokerStart}. It may not have an address yet. */
export function hasBrokerStarted(disk: Disk): boolean {
  return disk.stat(startFile) !== undefined;
}

/** Whether this container is configured with listeners, and its broker has not started yet. An init container has no listeners. */
export function isBeforeBrokerStart(environment: Environment, disk: Disk): boolean {
  const hasListeners = Object.keys(environment).some((variable) => /^KAFKA_(CFG_)?(ADVERTISED_)?LISTENERS$/.test(variable));
  return runsInImage(environment) && hasListeners && !hasBrokerStarted(disk) && readBrokerAddress(disk) === undefined;
}
