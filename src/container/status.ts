import { type Disk, ignoreError, type Platform, readTextIfExists, sleep } from '#platform';

/** Files in /dev/shm are writable in a read-only container, and disappear when it restarts. deploy/docker/healthcheck.sh reads the first. */
const healthFile = '/dev/shm/kafka-lite-cluster.health';
const addressFile = '/dev/shm/kafka-lite-cluster.address';
const usersFile = '/dev/shm/kafka-lite-cluster.users';

const healthIntervalMs = 1_000;
const startIntervalMs = 50;

/** The part of a broker that knows whether it can serve requests. */
interface Readiness {
  readiness(): { ready: boolean; why: string };
  readonly catchUp: { explainUnlessStuck(): string | undefined };
}

/**
 * Tells the rest of the container about its broker, until the process ends. The health check reads a file, because a listener may require a
 * login or a client certificate. The broker rewrites the file every second, so the check also notices a broker that hangs.
 * @param announce gets the line that Testcontainers waits for, once the broker is ready
 */
export async function reportStatus(
  platform: Pick<Platform, 'clock' | 'disk'>,
  broker: Readiness,
  { id, address }: { id: number; address: string },
  announce: (line: string) => void,
): Promise<never> {
  await saveBrokerAddress(platform, address);
  let isAnnounced = false;
  for (;;) {
    const { ready, why } = broker.readiness();
    // The rule of /readyz: an orchestrator replaces the next container only when this broker is back in the ISRs.
    const health = ready ? (broker.catchUp.explainUnlessStuck() ?? 'ready') : why;
    await platform.disk.replace(healthFile, Buffer.from(`${health}\n`)).catch(ignoreError);
    if (ready && !isAnnounced) {
      isAnnounced = true;
      announce(
        `Ready. In Kafka's words: [KafkaServer id=${id}] started (kafka.server.KafkaServer), Transitioning from RECOVERY to RUNNING, Kafka Server started`,
      );
    }
    await sleep(platform.clock, isAnnounced ? healthIntervalMs : startIntervalMs);
  }
}

/** Remembers the broker that this container works with, for tools that name only ZooKeeper. */
export async function saveBrokerAddress({ disk }: Pick<Platform, 'disk'>, address: string): Promise<void> {
  await disk.replace(addressFile, Buffer.from(address)).catch(ignoreError);
}

/** Returns the address of {@link saveBrokerAddress}, if there is one. */
export function readBrokerAddress(disk: Disk): string | undefined {
  return readTextIfExists(disk, addressFile);
}

/** Leaves passwords by user name for the broker that starts next in this container. */
export async function saveFormattedUsers(disk: Disk, users: ReadonlyMap<string, string>): Promise<void> {
  await disk.replace(usersFile, Buffer.from(JSON.stringify([...readFormattedUsers(disk), ...users])), 'create-private');
}

/** Returns the users of {@link saveFormattedUsers}. */
export function readFormattedUsers(disk: Disk): Map<string, string> {
  return new Map(JSON.parse(readTextIfExists(disk, usersFile) ?? '[]'));
}
