import { findMisspelledBrokerConfig } from '#metadata';
import { UsageError } from '../cli-error.ts';

/**
 * Rejects misspelled names in --config flags. In a properties file, unknown settings only cause a warning, as in Kafka, because such a file
 * may contain settings of plugins.
 * @throws UsageError with similar names
 */
export function checkConfigFlags(flags: readonly string[]): void {
  for (const flag of flags) {
    const similar = findMisspelledBrokerConfig(flag.split('=', 1)[0]!.trim());
    if (similar.length > 0) throw new UsageError('--config', flag, 'unknown broker setting', `Did you mean ${similar.join(' or ')}?`);
  }
}
