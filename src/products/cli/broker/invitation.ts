import { type Invitation, type JoinOptions, joinCluster, readFile } from '#certificates';
import { type Disk, formatAddress, isLoopback, loopbackHosts, type Platform } from '#platform';
import { parseJoinToken, type SecurityFiles } from '#security';
import { parseAddress } from '../addresses.ts';
import { CliError, UsageError } from '../cli-error.ts';
import { defaultDataDirectory } from '../data-directories.ts';
import { exitCodes } from '../exit-codes.ts';
import type { HostEnvironment } from '../host-environment.ts';
import { printNotice } from '../print.ts';
import { promptPassword } from '../prompt-password.ts';

const copyAdvice = 'Copy the whole output of `kafka-lite-cluster join-token`';

export interface TypedInvitation extends Invitation {
  /** Whether other users of this machine can see the token in the list of processes. */
  readonly isInArguments: boolean;
}

/**
 * Reads `HOST:PORT#TOKEN` from `--join` or `KAFKA_LITE_JOIN`. Both may also name a file with that text. Prompts for the text if `--join`
 * has no value.
 * @param options.hasJoined whether the broker already has its certificate. Such a broker needs no token, so there is no prompt, and a
 * deleted file is not an error
 * @throws UsageError, CliError
 */
export async function readInvitation(
  flag: string | true | undefined,
  { environment, disk, hasJoined }: { environment: HostEnvironment['environment']; disk: Disk; hasJoined: boolean },
): Promise<TypedInvitation | undefined> {
  const isFlag = typeof flag === 'string';
  const value = isFlag ? flag : environment['KAFKA_LITE_JOIN'] || undefined;
  const source = isFlag ? '--join' : 'KAFKA_LITE_JOIN';
  if (value === undefined) return flag === true && !hasJoined ? parseInvitation(await promptForToken(), '--join', false) : undefined;
  if (value.includes('#') && disk.stat(value) === undefined) return parseInvitation(value, source, isFlag);
  if (hasJoined && disk.stat(value) === undefined) return undefined;
  // Reject an empty value, or the broker would start a new cluster. The value is empty if, for example, `join-token` failed in $(...).
  if (value === '') throw new UsageError(source, value, 'the value is empty', copyAdvice);
  if (isAddress(value) && disk.stat(value) === undefined)
    throw new UsageError(source, value, 'the token is missing', 'Use --join without a value, and paste the output of `join-token`');
  // Reject a token that lacks its address. Otherwise the token would be treated as a file name, and the error message would reveal it.
  if (disk.stat(value) === undefined && value.split(/[^\w-]+/).some((word) => parseJoinToken(word) !== undefined))
    throw new UsageError(source, '...', 'the address before the token is missing', copyAdvice);
  const text = readFile(disk, value, source);
  // Accept empty input if the broker has already joined. When the process restarts itself to set a heap limit, the pipe with the token has
  // already been read.
  return hasJoined && text.trim() === '' ? undefined : parseInvitation(text, source, false);
}

function promptForToken(): Promise<string> {
  if (process.stdin.isTTY) return promptPassword('Paste the output of `kafka-lite-cluster join-token`: ');
  throw new CliError('--join: there is no terminal to ask for the token. Use --join=FILE or KAFKA_LITE_JOIN.', exitCodes.usage);
}

function parseInvitation(text: string, source: string, isInArguments: boolean): TypedInvitation {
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

/**
 * Joins a secure cluster. Warns if the join token is on the command line, where other users of the machine can see it. @throws UserError
 */
export function acceptInvitation(
  invitation: TypedInvitation,
  options: Omit<JoinOptions, 'parentDirectory'>,
  platform: Platform,
): Promise<SecurityFiles> {
  if (invitation.isInArguments)
    printNotice('note: other users of this machine can see the value of --join. Use --join alone, or --join=FILE.');
  return joinCluster(invitation, { ...options, parentDirectory: defaultDataDirectory(platform.disk) }, platform);
}

/**
 * Chooses the default listeners of a joining broker. If the inviting broker is on another machine, the joining broker listens on the same
 * port, on all addresses. If both are on the same machine, the joining broker chooses a free port, and keeps it across restarts.
 */
export async function chooseListeners({ broker }: Invitation, { network }: Platform): Promise<string> {
  if (!isLoopback(broker.host)) return `SASL_SSL://:${broker.port}`;
  const listener = await network.listen({ hosts: loopbackHosts, port: 0 }, (connection) => connection.destroy());
  await listener.close();
  return loopbackHosts.map((host) => `SASL_SSL://${formatAddress({ host, port: listener.port })}`).join(',');
}
