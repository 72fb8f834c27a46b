/** Minimum memory that a broker needs in order to start. */
export const minBrokerMemoryBytes = 128 * 1024 * 1024;

/**
 * Determines how much memory a broker may use. Its heap size and all its memory budgets are derived from this value. memory.max.bytes can
 * lower the value, but cannot raise it above the available memory.
 * @param configuredBytes memory.max.bytes, or -1
 * @param availableBytes the broker's part of the container's limit, or the memory of the machine
 * @returns undefined if both are unknown
 */
export function resolveBrokerMemory(configuredBytes: number, availableBytes: number | undefined): number | undefined {
  return configuredBytes > 0 ? Math.min(configuredBytes, availableBytes ?? configuredBytes) : availableBytes;
}
