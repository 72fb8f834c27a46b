import { PassThrough } from 'node:stream';
import { type Disk, descriptorLimits, EmbeddedProcess, memoryDisk, nodePlatform, pinoLogger } from '#platform';
import {
  type BrokerCommand,
  type BrokerProcess,
  type MessageToBroker,
  type ProcessEvents,
  type StartProcess,
  type SupervisorChannel,
  SupervisorConnection,
} from '#supervisor';
import { parseBrokerFlags } from '../broker/command.ts';
import { createBrokerLogger, serveBroker, tuneMemory } from '../broker/run-broker.ts';
import { startBrokerCommand } from '../broker/start.ts';
import { createRejectionListener } from '../broker/unhandled-errors.ts';
import { reportError } from '../report-error.ts';
import type { ClusterPlan } from './up-options.ts';

/**
 * Prepares this process to run the brokers of `up --memory`. Each runs the `broker` command in a simulated process, which saves the start
 * time and the memory of a real one.
 */
export function embedBrokers({ brokers, properties }: ClusterPlan): StartProcess {
  tuneMemory(properties, brokers.length);
  // End all brokers after an unexpected error, because nothing tells which of them it has corrupted.
  const onFatal = (error: unknown) => process.exit(reportError(error));
  process.on('unhandledRejection', (error) => createRejectionListener(pinoLogger(), onFatal)(error));
  // A disk outlasts the processes of its broker, so that a stopped broker comes back with its records and its vote.
  const disks = new Map(brokers.map(({ id }) => [id, memoryDisk()]));
  return (command, events) => startEmbeddedBroker(command, events, disks);
}

function startEmbeddedBroker(
  { args }: BrokerCommand,
  { onMessage, onExit }: ProcessEvents,
  disks: ReadonlyMap<number, Disk>,
): BrokerProcess {
  const inbox = new PassThrough({ objectMode: true });
  const exit = Promise.withResolvers<Parameters<typeof onExit>>();
  let embedded: EmbeddedProcess | undefined;
  let hasEnded = false;
  const end = async (...result: Parameters<typeof onExit>) => {
    hasEnded = true;
    await embedded?.kill();
    exit.resolve(result);
  };
  const channel: SupervisorChannel = {
    send: (message) => hasEnded || onMessage(message),
    listen: (handle) => inbox.on('data', (message: MessageToBroker) => hasEnded || handle(message)),
  };
  void exit.promise.then((result) => onExit(...result));
  void startBrokerCommand(parseBrokerFlags(args), (settings, options) => {
    const real = nodePlatform({ log: createBrokerLogger(settings) });
    embedded = new EmbeddedProcess({ ...real, disk: disks.get(settings.id)!, connectionLimit: connectionsPerBroker(disks.size) });
    if (hasEnded) void embedded.kill();
    const platform = { ...real, clock: embedded.platform.clock, network: embedded.platform.network };
    const supervisor = new SupervisorConnection({ clock: real.clock, network: platform.network }, channel);
    return serveBroker(settings, options, {
      platform,
      supervisor,
      stopRequested: supervisor.stopRequested,
      diskInMemory: embedded.platform.disk,
    });
  })
    .catch(reportError)
    .then((code) => end(code, null));
  return {
    pausesNetwork: false,
    send: (message) => inbox.write(message),
    pause: () => embedded?.stop(),
    resume: () => embedded?.resume(),
    kill: () => void end(null, 'SIGKILL'),
  };
}

/** Divides the descriptors of this process among its brokers. They have no files, so connections get that part too. */
function connectionsPerBroker(count: number): number {
  const { files, connections } = descriptorLimits();
  return Math.floor((files + connections) / count);
}
