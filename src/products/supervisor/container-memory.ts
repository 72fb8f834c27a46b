import type { ConfigTexts } from '#metadata';
import { containerMemoryBytes, minBrokerMemoryBytes } from '#platform';
import { InvalidInputError } from '#util';

const MiB = 1024 * 1024;
/** Memory for the process of `up` itself. */
const supervisorBytes = 64 * MiB;
/**
 * Minimum safe memory per broker. With less, a heavy load leaves no room for socket buffers, or for a command that runs in the same
 * container.
 */
const safeBrokerBytes = 192 * MiB;

/**
 * Returns one broker's part of the container's memory limit, or undefined without a limit.
 * @param supervisedCount the number of brokers that `up` runs in this container; undefined for a broker that runs alone
 * @throws InvalidInputError if the part is too small for a broker
 */
export function containerMemoryPerBroker(supervisedCount?: number): number | undefined {
  const limitBytes = containerMemoryBytes();
  if (limitBytes === undefined) return undefined;
  const [count, reservedBytes] = supervisedCount === undefined ? [1, 0] : [supervisedCount, supervisorBytes];
  const neededBytes = reservedBytes + count * minBrokerMemoryBytes;
  if (limitBytes >= neededBytes) return Math.floor((limitBytes - reservedBytes) / count);
  const safeBytes = reservedBytes + count * safeBrokerBytes;
  const subject = supervisedCount === undefined ? 'a broker' : `up --count=${count}`;
  throw new InvalidInputError(
    `The memory limit of this container is ${Math.floor(limitBytes / MiB)} MiB, but ${subject} needs ${neededBytes / MiB} MiB to start, and ${safeBytes / MiB} MiB for a heavy load. Raise the limit${count > 1 ? ', or lower --count' : ''}.`,
  );
}

/** Returns warnings about the memory of a broker. @param containerBytes the broker's part of the container's limit */
export function containerMemoryNotes(properties: ConfigTexts, containerBytes: number | undefined): string[] {
  if (containerBytes === undefined) return [];
  const limit = `the memory limit of this container leaves ${Math.floor(containerBytes / MiB)} MiB for a broker`;
  if (containerBytes < safeBrokerBytes)
    return [`${limit}. Below ${safeBrokerBytes / MiB} MiB, the kernel may kill it under a heavy load. Raise the limit.`];
  const configuredBytes = Number(properties.get('memory.max.bytes'));
  // Ignore a small difference, because the kernel rounds the limit down to whole pages.
  return configuredBytes > containerBytes + MiB ? [`memory.max.bytes=${configuredBytes} has no effect, because ${limit}.`] : [];
}
