import { findUsers, scramMechanisms, setPassword } from '#admin';
import { maxScramIterations, minScramIterations, type ScramMechanism } from '#metadata';
import { DiskError, nodePlatform } from '#platform';
import { decodeText, parsePassword } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { parseIntegerFlag } from '../integer-flag.ts';
import { print, printNotice } from '../print.ts';
import { promptPassword } from '../prompt-password.ts';
import { ownLoginLast, readOwnLogin } from './own-login.ts';

const passwordVariable = 'KAFKA_LITE_NEW_PASSWORD';

export interface UserAddFlags extends AdminFlags {
  passwordFile?: string;
  mechanism: string;
  iterations: string;
}

/** `user add`: adds a user, or changes the password. The cluster never sees the password, only keys that are derived from it. */
export async function userAdd(user: string, flags: UserAddFlags): Promise<ExitCode> {
  const mechanisms = parseMechanisms(flags.mechanism);
  const iterations = parseIntegerFlag('--iterations', flags.iterations, minScramIterations, maxScramIterations);
  const password = await readNewPassword(user, flags.passwordFile);
  await withCluster(flags, async (cluster) => {
    const existed = (await findUsers(cluster, [user])).length > 0;
    const changes = ownLoginLast(
      mechanisms.map((mechanism) => ({ name: user, mechanism })),
      readOwnLogin(flags),
    );
    const { random } = nodePlatform();
    await setPassword(
      cluster,
      { user, password, mechanisms: changes.map(({ mechanism }) => mechanism), iterations, random },
      readOwnLogin(flags),
    );
    if (flags.json) print(`${JSON.stringify({ user, created: !existed, mechanisms })}\n`);
    else print(existed ? `Changed the password of ${user}.\n` : `Added ${user}.\n`);
    if (readOwnLogin(flags).user === user) printNotice('This command logs in as this user. Write the new password to its client settings.');
  });
  return exitCodes.ok;
}

function parseMechanisms(text: string): ScramMechanism[] {
  return text.split(',').map((name) => {
    const mechanism = scramMechanisms.find((each) => each === name.trim().toUpperCase());
    if (mechanism === undefined) throw new UsageError('--mechanism', text, `"${name}" is not one of ${scramMechanisms.join(', ')}`);
    return mechanism;
  });
}

/** Reads the new password from a file, a variable or the terminal, but never from an argument, which other users of the machine can see. */
async function readNewPassword(user: string, file: string | undefined): Promise<string> {
  const text = file === undefined ? process.env[passwordVariable] || undefined : readPasswordFile(file);
  if (text === undefined) return promptTwice(user);
  const { password, problem } = parsePassword(text);
  if (problem === undefined) return password;
  const source = file === undefined ? passwordVariable : `--password-file=${file}`;
  throw new CliError(`${source}: ${problem}. Correct it, or type the password at the prompt.`, exitCodes.usage);
}

function readPasswordFile(file: string): string {
  try {
    return decodeText(nodePlatform().disk.readFile(file), file);
  } catch (error) {
    if (error instanceof DiskError) throw new UsageError('--password-file', file, `cannot read the file (${error.code})`);
    throw error;
  }
}

async function promptTwice(user: string): Promise<string> {
  if (!process.stdin.isTTY)
    throw new CliError(`The password is missing. Use --password-file=FILE, or set ${passwordVariable}.`, exitCodes.usage);
  const password = await promptPassword(`New password of ${user}: `);
  if (password === '') throw new CliError('The password is empty.', exitCodes.usage);
  if ((await promptPassword('Repeat the password: ')) !== password) throw new CliError('The passwords do not match.', exitCodes.usage);
  return password;
}
