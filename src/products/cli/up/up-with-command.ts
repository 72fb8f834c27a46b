import { tmpdir } from 'node:os';
import type { ControlPort } from '#embed/control/index.ts';
import { nodePlatform } from '#platform';
import { type SupervisedBroker, superviseBrokers } from '#supervisor';
import { CliError } from '../cli-error.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { printNotice } from '../print.ts';
import { keepProcessAlive, onStopSignals } from '../signals.ts';
import { ChildCommand, CommandStartError, checkCommand, commandEnvironment } from './child-command.ts';
import { prepareCluster } from './prepare-cluster.ts';
import { chooseProcesses, closeBrokers, startBrokers } from './up-command.ts';
import type { UpFlags } from './up-options.ts';

/**
 * `up -- COMMAND`: runs a command with its own temporary cluster and returns its exit code. Uses free ports unless --port is given, and
 * deletes the data unless --data is given. Prints nothing on stdout.
 * @param hasPort true if --port was given
 */
export async function runUpWithCommand(words: readonly string[], flags: UpFlags, hasPort: boolean): Promise<ExitCode> {
  try {
    checkCommand(words);
    return await runWithCluster(words, flags, hasPort);
  } catch (error) {
    if (!(error instanceof CommandStartError)) throw error;
    printNotice(`error: ${error.message}`);
    return error.code;
  }
}

async function runWithCluster(words: readonly string[], flags: UpFlags, hasPort: boolean): Promise<ExitCode> {
  const platform = nodePlatform();
  const temporary =
    flags.memory || flags.data !== undefined ? undefined : `${tmpdir().replaceAll('\\', '/')}/kafka-lite-${platform.random.uuid()}`;
  const plan = await prepareCluster(
    { ...flags, isForTests: true, ...(hasPort ? {} : { port: '0' }), ...(temporary === undefined ? {} : { data: temporary }) },
    platform,
  );
  const { startProcess, openControl } = await chooseProcesses(plan);

  const releaseProcess = keepProcessAlive();
  let removeSignalHandlers = () => {};
  let child: ChildCommand | undefined;
  let control: ControlPort | undefined;
  let isStopping = false;
  let brokers: SupervisedBroker[] = [];
  try {
    const exitCode = await new Promise<ExitCode>((resolve, reject) => {
      const stopBefore = (code: ExitCode) => {
        isStopping = true;
        resolve(code);
      };
      const failPermanently = (id: number) => {
        const failure = new CliError(`Broker ${id} failed, and a restart would not help. See the broker's error above.`, exitCodes.usage);
        isStopping = true;
        child?.kill('SIGTERM');
        reject(failure);
      };
      brokers = superviseBrokers(plan.brokers, startProcess, platform.clock, {
        note: printNotice,
        onPermanentFailure: ({ id }) => failPermanently(id),
      });
      removeSignalHandlers = onStopSignals(platform.clock, {
        onFirstSignal: (code) => {
          if (child === undefined) return stopBefore(code);
          child.forward(code === exitCodes.interrupted ? 'SIGINT' : 'SIGTERM');
        },
        onRepeatedSignal: (code) => {
          child?.kill('SIGKILL');
          if (child === undefined) stopBefore(code);
        },
      });
      openControl(brokers)
        .then((opened) => {
          control = opened;
          return startBrokers({ ...plan, controlUrl: opened?.url }, brokers, platform.clock, () => isStopping);
        })
        .then((ready) => {
          if (ready === undefined) return;
          child = new ChildCommand(words, commandEnvironment(ready));
          child.ended.then(resolve, reject);
        })
        .catch(reject);
    });
    isStopping = true;
    return await closeBrokers(brokers, exitCode);
  } finally {
    isStopping = true;
    await closeBrokers(brokers, exitCodes.failed);
    await control?.close();
    removeSignalHandlers();
    if (temporary !== undefined) await platform.disk.removeInBackground(temporary);
    releaseProcess();
  }
}
