import { loopbackHosts, type NetworkError } from '#platform';
import { CliError } from './cli-error.ts';

/** Error codes for a port that cannot be used. All other codes mean that the host cannot be used. */
const portErrors: ReadonlySet<string> = new Set(['EADDRINUSE', 'EACCES']);

/** Explains EACCES for a port. Windows has no privileged ports, but reserves ranges of ports for Hyper-V and WSL. */
export const portDenied =
  process.platform === 'win32'
    ? 'permission denied. Windows or another program has reserved this port: use another port.'
    : 'permission denied. Ports below 1024 need root: use a higher port.';

/**
 * Explains that a broker cannot listen on its host, for example because the name is unknown. Returns undefined if the problem is the port.
 * @param hosts the hosts to listen on, including the loopback addresses that `up` adds
 */
export function explainHostError(error: NetworkError, hosts: readonly string[]): CliError | undefined {
  if (portErrors.has(error.code)) return undefined;
  const external = hosts.filter((host) => !loopbackHosts.includes(host));
  const flag = `--listen=${(external.length > 0 ? external : hosts).join(',')}`;
  return new CliError(`${flag}: ${error.message}. Use an address of this machine, or 0.0.0.0 for all of them.`, undefined, {
    cause: error,
  });
}
