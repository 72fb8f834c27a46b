import { findListenError, loopbackHosts, maxPort, nodePlatform, type Platform } from '#platform';
import { CliError } from '../cli-error.ts';
import { explainHostError } from '../listen-error.ts';
import type { UpFlags } from './up-options.ts';

const maxAttempts = 50;
/**
 * Range from which ports are chosen. It is below the ephemeral ports that operating systems use for outgoing connections. Another program
 * could take an ephemeral port before the broker has started.
 */
const minPort = 30_000;
const endPort = 32_700;

/** Returns the port of the first broker. With --port=0, finds consecutive free ports for all brokers. @throws CliError if there are none */
export async function choosePort({ port, count, listen }: UpFlags, platform: Platform): Promise<string> {
  return port === '0' ? String(await findFreePorts(platform, Number(count) || 1, listen ?? loopbackHosts)) : port;
}

/** Finds `count` consecutive free ports and returns the first. @param preferred the first port to try */
export async function findFreePorts(
  { random, network }: Platform,
  count: number,
  hosts: readonly string[],
  preferred = Number.POSITIVE_INFINITY,
): Promise<number> {
  const hostError = await findListenError(network, 0, hosts);
  if (hostError !== undefined) throw explainHostError(hostError, hosts) ?? hostError;
  for (let tries = 0; tries < maxAttempts; tries++) {
    const first = tries === 0 && preferred + count <= maxPort ? preferred : minPort + random.below(endPort - minPort);
    const ports = Array.from({ length: count }, (_, index) => first + index);
    const problems = await Promise.all(ports.map((port) => portProblem(port, hosts)));
    if (problems.every((problem) => problem === undefined)) return first;
  }
  throw new CliError(`No ${count} consecutive ports are free. Choose the first port, for example --port=9092.`);
}

/** Tests whether a broker can listen on a port. @returns the problem, or undefined if the port is free */
export async function portProblem(port: number, hosts: readonly string[]): Promise<string | undefined> {
  const error = await findListenError(nodePlatform().network, port, hosts);
  return error?.code === 'EADDRINUSE' ? 'already in use' : error?.message;
}
