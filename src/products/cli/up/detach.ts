/** `up --detach` and `down`. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { DiskError, inspectDirectoryLock, nodePlatform, openLogFile, type Platform, sleep } from '#platform';
import { ownCommand } from '#supervisor';
import { parseDuration } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import { checkClusterDirectory, checkDirectoryOwner, idsWithData } from '../data-directories.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { printNotice, printNotices } from '../print.ts';
import { keepProcessAlive, onStopSignals } from '../signals.ts';
import { ControlFiles, controlIntervalMs, downCommand } from './control-files.ts';
import { lostLockCode, printReady } from './up-command.ts';
import type { UpFlags } from './up-options.ts';

/**
 * `up --detach`: starts `up` in the background, unless it is already running, and waits until the cluster is ready. If the command fails,
 * it leaves no new process behind.
 */
export async function runDetach(flags: UpFlags & { timeout: string }): Promise<ExitCode> {
  const platform = nodePlatform();
  const files = new ControlFiles(flags.data, platform);
  const { wait, printNewLog } = startWaiting(flags.timeout, files.logFile, platform);
  checkClusterDirectory(platform.disk, files.dataDirectory);
  platform.disk.makeDirectory(files.dataDirectory);
  checkDirectoryOwner(platform.disk, files.dataDirectory);
  let child: ChildProcess | undefined;
  let interruption: ExitCode | undefined;
  onStopSignals(platform.clock, { onFirstSignal: (code) => (interruption = code), onRepeatedSignal: () => child?.kill('SIGKILL') });
  const releaseProcess = keepProcessAlive();
  let problems: readonly string[] = [];
  files.takeReport();
  try {
    while (interruption === undefined) {
      if (child?.exitCode === lostLockCode) child = undefined;
      if (child !== undefined && hasEnded(child))
        throw new CliError(`The cluster has not started. Its log is ${files.logFile}`, (child.exitCode || exitCodes.failed) as ExitCode);
      if (child === undefined && files.holder === undefined) child = await spawnDetached(files.logFile);
      await wait([`The cluster is not ready after ${flags.timeout}`, ...problems].join('. '));
      const report = files.takeReport();
      if (report === undefined) continue;
      const others = findOtherFlags(flags, report.flags);
      if (others.length > 0)
        throw new CliError(
          `A cluster already runs with the data in ${files.dataDirectory}, but differs in ${others.join(', ')}. Use another --data and --port, or stop it: ${downCommand(flags.data)}`,
          exitCodes.usage,
        );
      // Print problems only for a cluster that was already running, because a new cluster logs them itself.
      if (child === undefined) for (const each of report.problems) if (!problems.includes(each)) printNotice(each);
      problems = report.problems;
      if (report.ready === undefined || interruption !== undefined) continue;
      if (report.pid === child?.pid) {
        await new Promise((resolve) => child?.send('stay', resolve));
        child = undefined;
      } else printNotice('note: The cluster is already running. Nothing was changed.');
      printReady(report.ready, flags);
      return exitCodes.ok;
    }
    return interruption;
  } finally {
    if (child?.connected) child.disconnect();
    if (child !== undefined && !hasEnded(child)) await once(child, 'exit');
    printNewLog();
    releaseProcess();
  }
}

/** `down`: asks the `up` of a data directory to stop, and waits until it has exited. @returns the exit code of that `up` */
export async function runDown({ data, timeout }: { data?: string; timeout: string }): Promise<ExitCode> {
  const platform = nodePlatform();
  const files = new ControlFiles(data, platform);
  const { dataDirectory } = files;
  checkDirectoryOwner(platform.disk, dataDirectory);
  const { wait, printNewLog } = startWaiting(timeout, files.logFile, platform);
  const findBrokers = () =>
    idsWithData(platform.disk, dataDirectory).flatMap((id) => inspectDirectoryLock(`${dataDirectory}/${id}`).holder ?? []);
  // If `up` was killed, its brokers stop by themselves, so just wait for them.
  const findRunning = () => files.holder ?? (files.outcome === 'killed' ? findBrokers()[0] : undefined);
  const releaseProcess = keepProcessAlive();
  let last: string | undefined;
  try {
    for (let running = findRunning(); running !== undefined; running = findRunning()) {
      last = running;
      files.requestStop();
      await wait(`The cluster has not stopped after ${timeout}: ${running} still runs. If it hangs, kill it`);
    }
  } finally {
    releaseProcess();
  }
  printNewLog();
  printNotice(last === undefined ? `No cluster of \`up\` runs with the data in ${dataDirectory}.` : 'The cluster has stopped.');
  for (const holder of findBrokers()) printNotice(`note: A broker that runs without \`up\` was not stopped: ${holder}.`);
  return last !== undefined && typeof files.outcome === 'number' ? files.outcome : exitCodes.ok;
}

/**
 * Starts the timer for --timeout. The returned `wait` function sleeps until the next poll, and throws a CliError after the timeout. @throws
 * UsageError
 */
function startWaiting(timeout: string, logFile: string, { clock, disk }: Platform) {
  const timeoutMs = parseDuration(timeout);
  if (timeoutMs === undefined) throw new UsageError('--timeout', timeout, 'must be a duration, such as 30s or 5m');
  const deadline = clock.monotonic() + timeoutMs;
  let printedBytes = disk.stat(logFile)?.size ?? 0;
  const printNewLog = () => {
    const size = disk.stat(logFile)?.size ?? 0;
    if (size > printedBytes) printNotices(disk.readFile(logFile).toString('utf8', printedBytes, size));
    printedBytes = size;
  };
  const wait = async (problem: string) => {
    if (clock.monotonic() > deadline) throw new CliError(`${problem}. To wait longer, raise --timeout.`, exitCodes.notReady);
    await sleep(clock, controlIntervalMs);
    printNewLog();
  };
  return { wait, printNewLog };
}

/**
 * Runs this command again as a child process in a new session, detached from the terminal and the pipes. The parent must send the IPC
 * message `stay` before it disconnects. Otherwise, the child stops.
 */
async function spawnDetached(logFile: string): Promise<ChildProcess> {
  const [command, ...args] = ownCommand();
  const log = openLog(logFile);
  const env = { ...process.env, KAFKA_LITE_DETACHED: '1' };
  const child = spawn(command, [...args, ...process.argv.slice(2)], { detached: true, stdio: ['ignore', log, log, 'ipc'], env });
  await once(child, 'spawn');
  return child;
}

function openLog(path: string): number {
  try {
    return openLogFile(path);
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'ELOOP') throw error;
    throw new CliError(`The log ${path} is a symbolic link. Remove the link, or use another --data.`, exitCodes.usage, { cause: error });
  }
}

function hasEnded({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode !== null || signalCode !== null;
}

/** Compares the flags of two `up` commands. Returns the flags that differ and that affect the cluster. */
function findOtherFlags(own: UpFlags, other: UpFlags): string[] {
  return (Object.keys({ ...own, ...other }) as (keyof UpFlags)[])
    .filter((name) => !['data', 'detach', 'json', 'timeout'].includes(name) && JSON.stringify(own[name]) !== JSON.stringify(other[name]))
    .map((name) => `--${name.replaceAll(/[A-Z]/g, '-$&').toLowerCase()}`);
}
