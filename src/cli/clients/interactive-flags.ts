import type { Address } from '#platform';
import { UsageError } from '../cli-error.ts';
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

/** The URL of a reverse proxy. */
export interface ProxyUrl {
  readonly address: Address;
  readonly isSecure: boolean;
  /** Empty, or a path such as `/kafka`. */
  readonly pathPrefix: string;
}

/** Parses --meta if it is a URL, such as `https://example.org/kafka`. @throws UsageError */
export function proxyUrlOf({ meta = '' }: InteractiveFlags): ProxyUrl | undefined {
  if (!/^https?:\/\//i.test(meta)) return undefined;
  if (!URL.canParse(meta)) throw new UsageError('--meta', meta, 'not a URL', 'Use for example https://example.org/kafka');
  const { protocol, hostname, port, pathname } = new URL(meta);
  const isSecure = protocol === 'https:';
  const address = { host: hostname.replace(/^\[(.*)\]$/, '$1'), port: Number(port) || (isSecure ? 443 : 80) };
  return { address, isSecure, pathPrefix: pathname.replace(/\/+$/, '') };
}
