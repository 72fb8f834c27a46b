import { expectBrokers, runsInImage, saveBrokerAddress } from '#container/status.ts';
import { type Clock, nodePlatform, type Platform, sleep } from '#platform';
import { commandLine } from '#platform/command-line.ts';
import { type PlannedBroker, type SupervisedBroker, superviseBrokers } from '#supervisor';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printExplanation, printNotice } from '../print.ts';
import { keepProcessAlive, onStopSignals } from '../signals.ts';
import { readyMessage, readyMessageAsJson } from './banner.ts';
import { prepareCluster } from './prepare-cluster.ts';
import type { ClusterPlan, UpFlags } from './up-options.ts';

const pollIntervalMs = 5;
/** When `up` first prints which brokers are not ready yet. */
const firstReportMs = 5_000;
/** How often it repeats this. */
const reportIntervalMs = 15_000;

/** `up`: starts the brokers, restarts them after crashes, and stops them on Ctrl-C. */
export async function runUp(flags: UpFlags): Promise<ExitCode> {
  const platform = nodePlatform();
  const plan = await prepareCluster(flags, platform);
  if (runsInImage(process.env)) await reportToContainer(plan, flags, platform);

  const releaseProcess = keepProcessAlive();
  const { clock } = platform;
  try {
    return await new Promise<ExitCode>((resolve, reject) => {
      let isStopping = false;
      const brokers = superviseBrokers(plan.brokers, clock, {
        note: printNotice,
        onPermanentFailure: (failedBroker) => stop(exitCodes.usage, permanentFailureMessage(failedBroker)),
      });
      const stop = (code: ExitCode, reason?: string) => {
        if (isStopping) return;
        isStopping = true;
        printNotice(reason ?? 'Stopping all brokers (Ctrl-C again kills them).');
        closeBrokers(brokers, code).then(resolve, reject);
      };
      onStopSignals(clock, {
        // A clean shutdown on request is a success, so the exit code is 0.
        onFirstSignal: () => stop(exitCodes.ok),
        onRepeatedSignal: (code) => {
          for (const broker of brokers) broker.kill();
          resolve(code);
        },
      });
      startBrokers(plan, brokers, clock, () => isStopping).then((ready) => {
        if (ready !== undefined && flags.json) print(readyMessageAsJson(ready));
        else if (ready !== undefined) printExplanation(readyMessage(ready));
      }, reject);
    });
  } finally {
    releaseProcess();
  }
}

/** Tells the health check and the commands of this container about its brokers. */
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
  // A broker that replays its metadata log looks retired until it reaches the cancellation. So `up` never gives up on all of its brokers.
  const isLeftOut = ({ isRetired }: SupervisedBroker) => isRetired && brokers.some((other) => !other.isRetired);
  const untilAll = (group: readonly SupervisedBroker[], isDone: (broker: SupervisedBroker) => boolean) =>
    untilNone(() => group.filter((broker) => !isDone(broker) && !isLeftOut(broker)), clock, isStopping);
  const groups = [brokers.filter(({ plan }) => plan.hasData), brokers.filter(({ plan }) => !plan.hasData)];
  for (const group of groups) {
    if (isStopping()) return undefined;
    for (const broker of group) broker.start();
    // Do not wait until they are ready. A voter first wants to hear from its new peers, and an init file may need them for replicas.
    if (!(await untilAll(group, ({ hasStarted }) => hasStarted))) return undefined;
  }
  if (!(await untilAll(brokers, ({ problem }) => problem === undefined))) return undefined;
  // The first broker creates the admin user, and then removes this file.
  while (plan.securityFiles?.find('newAdmin') !== undefined && !isStopping()) await sleep(clock, pollIntervalMs);
  for (const { id } of brokers.filter(({ isRetired }) => isRetired).map(({ plan }) => plan))
    printNotice(
      `note: Broker ${id} is retired, and stays outside the cluster. To take it back: ${commandLine`cluster retire ${id} --cancel`}`,
    );
  return { ...plan, brokers: brokers.filter(({ isRetired }) => !isRetired).map(({ plan }) => plan) };
}

async function untilNone(findLate: () => readonly SupervisedBroker[], clock: Clock, isStopping: () => boolean): Promise<boolean> {
  let nextReportAt = clock.monotonic() + firstReportMs;
  for (;;) {
    if (isStopping()) return false;
    const notReady = findLate();
    if (notReady.length === 0) return true;
    if (clock.monotonic() >= nextReportAt) {
      for (const { plan, problem } of notReady) printNotice(`Broker ${plan.id} is not ready yet: ${problem}`);
      nextReportAt = clock.monotonic() + reportIntervalMs;
    }
    await sleep(clock, pollIntervalMs);
  }
}

function permanentFailureMessage({ id }: PlannedBroker): string {
  return `Broker ${id} failed, and a restart would not help. See the broker's error above. Stopping all brokers.`;
}

/** Stops all brokers. @returns `code`, or an error in place of a success if a broker has failed to stop cleanly */
export async function closeBrokers(brokers: readonly SupervisedBroker[], code: ExitCode): Promise<ExitCode> {
  await Promise.all(brokers.map((broker) => broker.close()));
  return code === exitCodes.ok && brokers.some(({ hasFailedToStop }) => hasFailedToStop) ? exitCodes.failed : code;
}
