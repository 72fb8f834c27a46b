import { alterGoals, type GoalPlan, type GoalProgress, readClusterStatus, readGoalProgress } from '#admin';
import { type Cluster, exactJson, isRetriableFailure, UnknownOutcomeError } from '#client';
import { ignoreError } from '#platform';
import { KafkaError } from '#protocol';
import { formatBrokerIds } from '#text';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { confirm } from '../confirm.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printExplanation, printNotice, printNotices } from '../print.ts';
import { StopRequest } from '../records/stop-request.ts';
import { describeFewerReplicas, describeFewVoters, formatPlan } from './format-plan.ts';
import type { Goal } from './goal.ts';
import { watchGoal } from './watch-goal.ts';

/** The flags of all commands that set a goal. */
export interface GoalFlags extends AdminFlags {
  dryRun?: boolean;
  yes?: boolean;
  cancel?: boolean;
  /** Bytes per second. */
  throttle?: bigint;
  /** False with --no-wait. */
  wait?: boolean;
}

/** Prints the result of a command: `state` and the plan as JSON, or the message. */
type Report = (state: 'planned' | 'running' | 'reached' | 'cancelled' | 'none', message: string, plan?: GoalPlan) => ExitCode;

/**
 * Shows the plan for a goal, stores the goal, and waits until it is reached. The controller does the work, so the command can be
 * interrupted and repeated at any time.
 * @param fields more fields for --json
 * @throws CliError, KafkaError, NetworkError
 */
export async function runGoal(cluster: Cluster, goal: Goal, flags: GoalFlags, fields: object = {}): Promise<ExitCode> {
  const report: Report = (state, message, plan) => {
    if (flags.json) print(`${exactJson({ ...fields, state, ...plan })}\n`);
    else printExplanation(`${message}\n`);
    return exitCodes.ok;
  };
  try {
    const progress = await readGoalProgress(cluster);
    return await (flags.cancel ? cancelGoal : pursueGoal)(cluster, goal, flags, progress, report);
  } catch (error) {
    throw await explainFailure(cluster, error);
  }
}

async function cancelGoal(cluster: Cluster, goal: Goal, { dryRun }: GoalFlags, progress: GoalProgress, report: Report): Promise<ExitCode> {
  if (!goal.isCancellable(progress)) return report('none', `Nothing to cancel: ${goal.name} is not running.`);
  await alterGoals(cluster, { ...goal.request, cancel: true, validateOnly: dryRun === true });
  if (dryRun) return report('planned', `Dry run, nothing changed. Remove --dry-run to cancel ${goal.name}.`);
  return report('cancelled', `Cancelled ${goal.name}. Partitions that have already moved stay where they are.`);
}

async function pursueGoal(cluster: Cluster, goal: Goal, flags: GoalFlags, progress: GoalProgress, report: Report): Promise<ExitCode> {
  const isRetirement = goal.request.retire !== undefined;
  if (isRetirement && (await goal.isReached(progress, cluster))) return report('reached', goal.reachedMessage(true));
  const request = { ...goal.request, throttledRate: flags.throttle ?? -1n };
  const plan = await alterGoals(cluster, { ...request, validateOnly: true });
  if (!flags.json) print(formatPlan(plan, { listsMoves: flags.dryRun === true }));
  const fewerReplicas = isRetirement ? describeFewerReplicas(plan) : undefined;
  const obstacles = flags.dryRun ? plan.obstacles.map(({ message }) => message) : [];
  for (const warning of [fewerReplicas, describeFewVoters(plan), ...plan.warnings, ...obstacles])
    if (warning !== undefined) printNotice(`note: ${warning}`);
  if (flags.dryRun) return report('planned', 'Dry run, nothing changed. Remove --dry-run to apply.', plan);

  // If the controller already has this goal, do not ask for confirmation again, unless the goal is blocked by 'too-few-brokers'.
  const isRunning = goal.pending(progress) === 'all' && !progress.obstacles.some(({ kind }) => kind === 'too-few-brokers');
  if (isRunning) {
    printNotice(`The controller already works on ${goal.name}.`);
    if (flags.throttle !== undefined) await alterGoals(cluster, { throttledRate: flags.throttle });
  } else {
    if (fewerReplicas !== undefined && !flags.yes)
      await confirm('Continue with fewer replicas?', 'The retirement lowers replication factors.');
    // Allow the controller to lower replication factors only if the plan has shown this to the user.
    await alterGoals(cluster, { ...request, allowFewerReplicas: fewerReplicas !== undefined });
  }

  const advice = adviceFor(goal);
  if (flags.wait === false) return report('running', `The controller continues ${goal.name}.\n${advice}`, plan);
  const stop = new StopRequest(cluster.clock);
  const outcome = await watchGoal(cluster, goal, () => stop.code !== undefined).finally(stop.removeHandlers);
  switch (outcome.state) {
    case 'reached':
      return report('reached', goal.reachedMessage(!isRetirement && !isRunning && plan.remainingMoves === 0), plan);
    case 'cancelled':
      throw new CliError(`Someone has cancelled or changed ${goal.name}.`);
    case 'blocked':
      throw new CliError(`${outcome.reason} The controller continues ${goal.name} when this is solved.`, exitCodes.failed, {
        help: advice,
      });
    case 'interrupted':
      printNotices(`The controller continues ${goal.name}.\n${advice}\n`);
      return stop.exitCode;
  }
}

/** Returns advice with the commands for watching and cancelling a goal. */
function adviceFor({ command }: Goal): string {
  return `  To watch it:   ${command}\n  To cancel it:  ${command.replace(/(?= -- )|$/, ' --cancel')}`;
}

/** Replaces a timeout error or an error about an unsupported API with an error that explains the cause. Returns other errors unchanged. */
async function explainFailure(cluster: Cluster, error: unknown): Promise<unknown> {
  if (error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION')
    return new CliError(
      'This cluster cannot store goals: a broker runs an older version, or Apache Kafka. Upgrade all brokers first, or use the tools of Apache Kafka.',
      exitCodes.failed,
      { cause: error },
    );
  if (!isRetriableFailure(error) && !(error instanceof UnknownOutcomeError)) return error;
  const status = await readClusterStatus(cluster).catch(ignoreError);
  if (status === undefined || status.controller !== null) return error;
  const down = status.brokers.filter(({ isRunning }) => !isRunning).map(({ id }) => id);
  return new CliError(
    [
      'The cluster has no controller, because a majority of its voters is down or unreachable.',
      `Start ${down.length === 0 ? 'the voters' : formatBrokerIds(down)} again, even to retire a broker. Stored goals then continue.`,
      'If the disks of a majority are lost, see "kafka-lite-cluster quorum recover --help".',
    ].join(' '),
    exitCodes.notReady,
    { cause: error },
  );
}
