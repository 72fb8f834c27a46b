import { expectBrokers, runsInImage, saveBrokerAddress } from '#container/status.ts';
import { type Clock, DiskError, nodePlatform, type Platform, sleep } from '#platform';
import { type PlannedBroker, type SupervisedBroker, startChildProcess, superviseBrokers } from '#supervisor';
import { commandLine } from '#util';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printExplanation, printNotice } from '../print.ts';
import { keepProcessAlive, onStopSignals } from '../signals.ts';
import { readyMessage, readyMessageAsJson } from './banner.ts';
import { ControlFiles, downCommand, type UpReport } from './control-files.ts';
import type { EmbeddedBrokers } from './embedded-brokers.ts';
import { prepareCluster } from './prepare-cluster.ts';
import type { ClusterPlan, UpFlags } from './up-options.ts';

const pollIntervalMs = 5;
/** Interval at which `up` lists the brokers that are not ready yet. A normal start is shorter, even from the sources on two cores. */
const reportIntervalMs = 15_000;

/** The exit code of a detached `up` if another process has the lock (EX_TEMPFAIL). Only `up --detach` sees it. */
export const lostLockCode = 75 as ExitCode;

/**
 * `up`: starts the brokers, restarts them after crashes, and stops them on Ctrl-C or `down`.
 * @param isDetached true in the process that `up --detach` has started
 */
export async function runUp(flags: UpFlags, isDetached = false): Promise<ExitCode> {
  const platform = nodePlatform();
  const { clock } = platform;
  const files = new ControlFiles(flags.data, platform);
  let brokers: SupervisedBroker[] = [];
  let ready: UpReport['ready'];
  let isStopping = false;
  const ended = Promise.withResolvers<ExitCode>();
  // A clean shutdown on request is a success, so the exit code is 0.
  const stop = (reason = 'Stopping all brokers.', code: ExitCode = exitCodes.ok) => {
    if (isStopping) return;
    isStopping = true;
    printNotice(reason);
    closeBrokers(brokers, code).then(ended.resolve, ended.reject);
  };
  const report = () => {
    const problems = brokers.filter(({ problem, isRetired }) => problem !== undefined && !isRetired).map(explainProblem);
    return { pid: process.pid, flags, problems, ready: isStopping || problems.length > 0 ? undefined : ready };
  };
  const serve = () => files.serve({ isDetached, report, stop });
  const start = async () => {
    // With --detach and --memory, do not pass --data to the brokers. The directory then holds only the log file and the control files.
    const { data: _, ...withoutData } = flags;
    const plan = await prepareCluster(isDetached && flags.memory ? withoutData : flags, platform);
    const { startProcess, openControl } = await chooseProcesses(plan);
    if (runsInImage(process.env)) await reportToContainer(plan, flags, platform);
    try {
      if (!isDetached && !flags.memory) serve();
    } catch (error) {
      // If the control files cannot be written, only print a note. The brokers may still start, because their own directories may be
      // writable.
      if (!(error instanceof DiskError)) throw error;
      printNotice(`note: \`down\` cannot stop this cluster: ${error.message}.`);
    }
    brokers = superviseBrokers(plan.brokers, startProcess, clock, {
      note: printNotice,
      onPermanentFailure: (failedBroker) => stop(permanentFailureMessage(failedBroker), exitCodes.usage),
    });
    onStopSignals(clock, {
      onFirstSignal: () => stop('Stopping all brokers (Ctrl-C again kills them).'),
      onRepeatedSignal: (code) => {
        for (const broker of brokers) broker.kill();
        ended.resolve(code);
      },
    });
    const control = await openControl(brokers);
    const close = () => control?.close();
    ended.promise.then(close, close);
    const started = await startBrokers({ ...plan, controlUrl: control?.url }, brokers, clock, () => isStopping);
    if (started === undefined) return;
    const [logFile, down] = isDetached ? [files.logFile, downCommand(flags.data)] : [];
    ready = { text: readyMessage(started, logFile, down), json: readyMessageAsJson(started, logFile) };
    if (!isDetached) printReady(ready, flags);
  };

  if (isDetached) {
    const abandon = () => stop();
    // Check whether the parent has already disconnected. Until the first listener is added, Node buffers IPC messages, but not the
    // disconnect event.
    if (!process.connected) return exitCodes.ok;
    process.once('disconnect', abandon).once('message', () => process.off('disconnect', abandon));
    try {
      serve();
    } catch (error) {
      if (error instanceof DiskError && error.code === 'ELOCKED') return lostLockCode;
      throw error;
    }
  }
  const releaseProcess = keepProcessAlive();
  start().catch(ended.reject);
  await files.recordExit(await ended.promise.catch(() => exitCodes.failed));
  releaseProcess();
  return ended.promise;
}

/** Gives each broker with a disk a child process, so that it can crash alone and recover. Brokers without one share this process. */
export async function chooseProcesses(plan: ClusterPlan): Promise<EmbeddedBrokers> {
  if (plan.dataDirectory === undefined) return (await import('./embedded-brokers.ts')).embedBrokers(plan);
  return { startProcess: startChildProcess, openControl: async () => undefined };
}

export function printReady({ text, json }: NonNullable<UpReport['ready']>, flags: UpFlags): void {
  if (flags.json) print(json);
  else printExplanation(text);
}

/** Formats a broker's problem without its advice about --peers, because `up` sets that flag itself. */
function explainProblem({ plan, problem }: SupervisedBroker): string {
  return `Broker ${plan.id} is not ready yet: ${problem?.replaceAll(/ in --peers| \([^()]*--peers\)|\. If [^.]*--peers/g, '')}`;
}

/** Records which brokers run in this container, for the health check and for other commands in the container. */
async function reportToContainer({ brokers }: ClusterPlan, { listen }: UpFlags, platform: Platform): Promise<void> {
  const ids = brokers.map(({ id }) => id);
  if (await expectBrokers(platform.disk, ids)) await saveBrokerAddress(platform, brokers.map(({ port }) => `localhost:${port}`).join());
  if (listen === undefined)
    printNotice(
      'note: published ports do not reach these brokers. For that, add --listen=0.0.0.0 --advertise=localhost, and --secure or --insecure.',
    );
}

/**
 * Starts all brokers and waits until they are ready. Brokers with data start first, because they already form a cluster that new brokers
 * can join. Without the old brokers, new brokers might form a second cluster.
 * @returns the plan without retired brokers; undefined if the user stopped the command in the meantime
 */
export async function startBrokers(
  plan: ClusterPlan,
  brokers: readonly SupervisedBroker[],
  clock: Clock,
  isStopping: () => boolean,
): Promise<ClusterPlan | undefined> {
  // Do not wait for retired brokers, unless all brokers report that they are retired. Such a report can be stale, because a broker may not
  // have replayed the cancellation of its retirement yet.
  const isLeftOut = ({ isRetired }: SupervisedBroker) => isRetired && brokers.some((other) => !other.isRetired);
  const untilAll = (group: readonly SupervisedBroker[], isDone: (broker: SupervisedBroker) => boolean) =>
    untilNone(() => group.filter((broker) => !isDone(broker) && !isLeftOut(broker)), clock, isStopping);
  const groups = [brokers.filter(({ plan }) => plan.hasData), brokers.filter(({ plan }) => !plan.hasData)];
  for (const group of groups) {
    if (isStopping()) return undefined;
    for (const broker of group) broker.start();
    // Wait until these brokers have started, but not until they are ready. To become ready, they may need new brokers that start later: a
    // voter waits for its new peers, and an init file may need them for replicas.
    if (!(await untilAll(group, ({ hasStarted }) => hasStarted))) return undefined;
  }
  if (!(await untilAll(brokers, ({ problem }) => problem === undefined))) return undefined;
  // Wait until this file is gone. The first broker removes it after it has created the admin user.
  while (plan.securityFiles?.find('newAdmin') !== undefined && !isStopping()) await sleep(clock, pollIntervalMs);
  for (const { id } of brokers.filter(({ isRetired }) => isRetired).map(({ plan }) => plan))
    printNotice(
      `note: Broker ${id} is retired, and stays outside the cluster. To take it back: ${commandLine`cluster retire ${id} --cancel`}`,
    );
  return { ...plan, brokers: brokers.filter(({ isRetired }) => !isRetired).map(({ plan }) => plan) };
}

async function untilNone(findLate: () => readonly SupervisedBroker[], clock: Clock, isStopping: () => boolean): Promise<boolean> {
  let nextReportAt = clock.monotonic() + reportIntervalMs;
  for (;;) {
    if (isStopping()) return false;
    const notReady = findLate();
    if (notReady.length === 0) return true;
    if (clock.monotonic() >= nextReportAt) {
      for (const broker of notReady) printNotice(explainProblem(broker));
      nextReportAt = clock.monotonic() + reportIntervalMs;
    }
    await sleep(clock, pollIntervalMs);
  }
}

function permanentFailureMessage({ id }: PlannedBroker): string {
  return `Broker ${id} failed, and a restart would not help. See the broker's error above. Stopping all brokers.`;
}

/** Stops all brokers. @returns `code`. If `code` means success but a broker did not stop cleanly, returns an error code instead */
export async function closeBrokers(brokers: readonly SupervisedBroker[], code: ExitCode): Promise<ExitCode> {
  await Promise.all(brokers.map((broker) => broker.close()));
  return code === exitCodes.ok && brokers.some(({ hasFailedToStop }) => hasFailedToStop) ? exitCodes.failed : code;
}
