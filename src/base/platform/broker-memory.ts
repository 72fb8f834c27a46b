/** The smallest memory with which a broker starts. */
export const minBrokerMemoryBytes = 128 * 1024 * 1024;

/**
 * Determines the memory of a broker, from which its heap and all its budgets are derived. memory.max.bytes can only lower the available
 * memory.
 * @param configuredBytes memory.max.bytes, or -1
 * @param availableBytes the broker's part of the container's limit, or the memory of the machine
 * @returns undefined if both are unknown
 */
export function resolveBrokerMemory(configuredBytes: number, availableBytes: number | undefined): number | undefined {
  return configuredBytes > 0 ? Math.min(configuredBytes, availableBytes ?? configuredBytes) : availableBytes;
}
