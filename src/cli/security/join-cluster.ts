import { type Address, type Disk, formatAddress, isLoopback, type Platform } from '#platform';
import { createKey, parseJoinToken, requestToJoin, SecurityFiles } from '#security';
import { readMetaProperties } from '#storage';
import { loopbackHosts, parseAddress } from '../addresses.ts';
import { defaultDataDirectory } from '../broker-options.ts';
import { CliError, UsageError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';
import type { HostEnvironment } from '../host-environment.ts';
import { printNotice } from '../print.ts';
import { promptPassword } from '../prompt-password.ts';
import { readFile } from './create-security-files.ts';

const copyAdvice = 'Copy the whole output of `kafka-lite-cluster join-token`';

/** The address of a broker, and a token with which this broker can join its cluster. */
export interface Invitation {
  readonly broker: Address;
  readonly token: string;
  /** The id of the CA that the token names. */
  readonly authorityId: string;
  /** Whether other users of this machine can see the token in the list of processes. */
  readonly isInArguments: boolean;
}

/**
 * Reads `HOST:PORT#TOKEN` from `--join`, from `KAFKA_LITE_JOIN`, or from the file that one of them names. With `--join` alone, asks for it.
 * @param options.hasJoined whether the broker has its certificate. It then needs no token, so it neither asks nor misses a deleted file
 * @throws UsageError, CliError
 */
export async function readInvitation(
  flag: string | true | undefined,
  { environment, disk, hasJoined }: { environment: HostEnvironment['environment']; disk: Disk; hasJoined: boolean },
): Promise<Invitation | undefined> {
  const isFlag = typeof flag === 'string';
  const value = isFlag ? flag : environment['KAFKA_LITE_JOIN'] || undefined;
  const source = isFlag ? '--join' : 'KAFKA_LITE_JOIN';
  if (value === undefined) return flag === true && !hasJoined ? parseInvitation(await promptForToken(), '--join', false) : undefined;
  if (value.includes('#') && disk.stat(value) === undefined) return parseInvitation(value, source, isFlag);
  if (hasJoined && disk.stat(value) === undefined) return undefined;
  // For example, because `join-token` failed in $(...). Without this check, the broker would start a new cluster.
  if (value === '') throw new UsageError(source, value, 'the value is empty', copyAdvice);
  if (isAddress(value) && disk.stat(value) === undefined)
    throw new UsageError(source, value, 'the token is missing', 'Use --join without a value, and paste the output of `join-token`');
  // Do not print the token as the name of a file.
  if (disk.stat(value) === undefined && value.split(/[^\w-]+/).some((word) => parseJoinToken(word) !== undefined))
    throw new UsageError(source, '...', 'the address before the token is missing', copyAdvice);
  const text = readFile(disk, value, source);
  // A pipe is empty when the process restarts itself with a heap limit.
  return hasJoined && text.trim() === '' ? undefined : parseInvitation(text, source, false);
}

function promptForToken(): Promise<string> {
  if (process.stdin.isTTY) return promptPassword('Paste the output of `kafka-lite-cluster join-token`: ');
  throw new CliError('--join: there is no terminal to ask for the token. Use --join=FILE or KAFKA_LITE_JOIN.', exitCodes.usage);
}

function parseInvitation(text: string, source: string, isInArguments: boolean): Invitation {
  const [address = '', token = '', ...rest] = text.trim().split('#');
  const authorityId = rest.length === 0 ? parseJoinToken(token)?.authorityId : undefined;
  // Do not print the token, because it is a secret.
  if (authorityId === undefined)
    throw new UsageError(source, `${isAddress(address) ? address : ''}#...`, 'the token is incomplete', copyAdvice);
  return { broker: parseAddress(source, address), token, authorityId, isInArguments };
}

function isAddress(text: string): boolean {
  return /^(\[[^\]]+\]|[^\s:/]+):[0-9]+$/.test(text);
}

export interface JoinOptions {
  /** Default: the cluster chooses it. */
  readonly id: number | undefined;
  /** The data directory. Default: a directory named after the id. */
  readonly directory: string | undefined;
  /** The names for the certificate. */
  readonly hosts: readonly string[];
  /** Broker settings to save with those of the cluster. */
  readonly settings: ReadonlyMap<string, string>;
}

/**
 * Joins a secure cluster: gets a certificate for a new key, the addresses of the brokers, and an id if this broker has none. A broker that
 * has joined before keeps its settings.
 * @throws CliError
 */
export async function joinCluster(invitation: Invitation, options: JoinOptions, platform: Platform): Promise<SecurityFiles> {
  const { broker, token: joinToken, isInArguments } = invitation;
  const { id, directory, hosts } = options;
  if (isInArguments) printNotice('note: other users of this machine can see the value of --join. Use --join alone, or --join=FILE.');
  try {
    // Fail before the token is used up if the directory is not writable.
    platform.disk.makeDirectory(directory ?? defaultDataDirectory);
    if (directory !== undefined) platform.disk.lock(directory).release();
    const { privateKey, publicKey } = createKey();
    const clusterId = directory === undefined ? undefined : readMetaProperties(platform.disk, directory)?.clusterId;
    const response = await requestToJoin(broker, { joinToken, brokerId: id, clusterId, hosts, publicKey }, platform);
    const { brokerId, authorities, peers } = response;
    const files = new SecurityFiles({ ...platform, dataDirectory: directory ?? `${defaultDataDirectory}/${brokerId}` });
    const settings = new Map([
      ...options.settings,
      ...Object.entries(response.settings),
      ['node.id', String(brokerId)],
      ['controller.quorum.bootstrap.servers', [...new Set([broker, ...peers].map(formatAddress))].join(',')],
    ]);
    if (!files.exists) await files.write('settings', [...settings].map(([name, value]) => `${name}=${value}\n`).join(''));
    const keys = new Map(files.authorities().map(({ certificate, key }) => [certificate, key]));
    await files.install(privateKey, response);
    await files.trust(authorities.map((certificate) => ({ certificate, key: keys.get(certificate) })));
    return files;
  } catch (error) {
    throw new CliError(`Cannot join the cluster at ${formatAddress(broker)}: ${(error as Error).message}.`, exitCodes.failed, {
      cause: error,
    });
  }
}

/**
 * The default listeners of a new broker. On another machine, it uses the same port as the first broker, and accepts connections from the
 * other brokers. On the same machine, it chooses a free port, and keeps it when it restarts.
 */
export async function chooseListeners({ broker }: Invitation, { network }: Platform): Promise<string> {
  if (!isLoopback(broker.host)) return `SASL_SSL://:${broker.port}`;
  const listener = await network.listen({ hosts: loopbackHosts, port: 0 }, (connection) => connection.destroy());
  await listener.close();
  return loopbackHosts.map((host) => `SASL_SSL://${formatAddress({ host, port: listener.port })}`).join(',');
}
