/** A real PostgreSQL on loopback. `npm run test:install -- postgres` provides its programs. */
import assert from 'node:assert';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, globSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, relative } from 'node:path';
import { thirdParty, unpackedPostgres } from '../compatibility/clients/installed.ts';
import { freePorts } from './ports.ts';
import { collectOutput, run, runSuccessfully } from './processes.ts';
import { until } from './until.ts';

const nobody = 65_534;
const isUnpacked = thirdParty.postgres?.startsWith(unpackedPostgres) === true;

/**
 * Runs the server until stdin closes, and then deletes its directory. Stdin also closes if this process is killed with kill -9. The
 * server has no Unix socket, because only the user postgres may write to its default folder.
 */
const supervise = `
  trap '' PIPE
  echo "$PASSWORD" > password
  if initdb --pgdata=data --username=app --pwfile=password --auth=scram-sha-256 --no-locale --encoding=UTF8 --no-sync > /dev/null; then
    postgres -D data -h 127.0.0.1 -p "$PORT" -k '' -c fsync=off -c jit=off &
    read -r _
    kill -QUIT $!
    wait
  fi
  rm -rf "$DIRECTORY"`;

export interface Postgres extends AsyncDisposable {
  /** The variables with which a command finds `psql`. */
  readonly environment: Readonly<Record<string, string>>;
  /** Creates a database, and runs the statements of `schema` in it. @returns its URL */
  createDatabase(schema: string): Promise<string>;
}

/** Starts a server in a temporary directory, and waits until it accepts queries. */
export async function startPostgres(): Promise<Postgres> {
  const [port] = await freePorts(1);
  const password = randomUUID();
  const directory = mkdtempSync(join(tmpdir(), 'postgres-'));
  // PostgreSQL refuses to run as root.
  const user = process.getuid?.() === 0 ? { uid: nobody, gid: nobody } : undefined;
  copyIfUnpacked(directory);
  if (user !== undefined) await runSuccessfully('chown', ['-hR', `${user.uid}:${user.gid}`, directory]);
  // Detach the shell, so that it survives Ctrl-C and cleans up.
  const shell = spawn('sh', ['-c', supervise], {
    ...user,
    cwd: directory,
    detached: true,
    env: { ...environmentFor(directory), DIRECTORY: directory, PASSWORD: password, PORT: String(port) },
  });
  const errors = collectOutput(shell, 'stderr');
  const ended = once(shell, 'close');
  const stop = async () => {
    shell.stdin.destroy();
    await ended;
  };
  const environment = environmentFor(unpackedPostgres);
  const urlOf = (database: string) => `postgres://app:${password}@127.0.0.1:${port}/${database}`;
  const psqlArgs = (database: string, statements: string) => ['--no-psqlrc', '--command', statements, urlOf(database)];
  const isReady = async () => {
    assert(shell.exitCode === null, `PostgreSQL has not started.\n${errors()}`);
    return (await run('psql', psqlArgs('postgres', 'select'), { env: environment })).code === 0;
  };
  try {
    await until(isReady, { details: errors });
  } catch (error) {
    await stop();
    throw error;
  }
  let databases = 0;
  return {
    environment,
    async createDatabase(schema) {
      const name = `database_${++databases}`;
      await runSuccessfully('psql', psqlArgs('postgres', `create database ${name}`), { env: environment });
      await runSuccessfully('psql', psqlArgs(name, schema), { env: environment });
      return urlOf(name);
    },
    [Symbol.asyncDispose]: stop,
  };
}

/** Copies unpacked programs, because the server's user may be unable to read this checkout. */
function copyIfUnpacked(directory: string): void {
  if (isUnpacked) cpSync(join(unpackedPostgres, 'usr'), join(directory, 'usr'), { recursive: true, verbatimSymlinks: true });
}

/** Returns the variables that find the programs. @param root the folder with the unpacked packages, or with their copy */
function environmentFor(root: string): Record<string, string> {
  const pathWith = (folder: string) => [folder, process.env['PATH']].join(delimiter);
  if (!isUnpacked) return { PATH: pathWith(thirdParty.postgres!) };
  return {
    PATH: pathWith(join(root, relative(unpackedPostgres, thirdParty.postgres!))),
    LD_LIBRARY_PATH: globSync(join(root, 'usr', 'lib', '*-linux-*')).join(delimiter),
  };
}
