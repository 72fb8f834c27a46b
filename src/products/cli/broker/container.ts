import type { BrokerStart } from '#container';
import type { Disk } from '#platform';
import type { HostEnvironment } from '../host-environment.ts';
import { normalizeListenerNames } from './listeners.ts';
import { type BrokerFlags, replaceOldAuthorizer } from './options.ts';
import { readSecurityFlags } from './security-choice.ts';
import { readSettings } from './settings.ts';

/**
 * Converts the flags of `broker` to the input for the code in container/, which applies the conventions of other Kafka images. The flags
 * take precedence over those conventions.
 */
export function brokerStartOf(flags: BrokerFlags, { environment, hostName }: HostEnvironment, disk: Disk): BrokerStart {
  return {
    environment,
    hostName,
    directory: flags.data,
    isInMemory: flags.memory === true,
    hasPropertiesFile: flags.properties !== undefined,
    hasPeers: Boolean(flags.peers),
    hasInitFile: flags.init !== undefined,
    joins: flags.join !== undefined,
    ...readSecurityFlags(flags, environment),
    merge(variables) {
      const merged = readSettings(disk, { file: flags.properties, flags: flags.config ?? [], environment: variables });
      normalizeListenerNames(merged.properties);
      replaceOldAuthorizer(merged.properties);
      if (flags.id !== undefined) merged.properties.set('node.id', flags.id);
      return merged;
    },
  };
}
