import type { Address } from '#platform';
import type { ClientSettingsFlags } from '../client-settings.ts';
import { bootstrapServersOf } from '../common/admin-flags.ts';

/** Flags of the interactive clients. */
export interface InteractiveFlags extends ClientSettingsFlags {
  meta?: string;
}

/** Returns the broker of --meta, the first one in --command-config or KAFKA_BOOTSTRAP_SERVERS, or localhost:8080. @throws CliError, UsageError */
export function bootstrapServerOf(flags: InteractiveFlags): Address {
  return bootstrapServersOf(flags)[0]!;
}
