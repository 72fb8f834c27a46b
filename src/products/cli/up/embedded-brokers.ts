import { PassThrough } from 'node:stream';
import { Broker } from '#broker';
import type { KafkaCluster } from '#embed';
import type { BrokerHooks } from '#embed/control/index.ts';
import { type ControlPort, observeBrokers, openControlPort } from '#embed/control/index.ts';
import type { Description } from '#init';
import {
  ClusterClock,
  type Disk,
  descriptorLimits,
  EmbeddedProcess,
  memoryDisk,
  NetworkError,
  NodeClock,
  nodePlatform,
  pinoLogger,
  sleep,
} from '#platform';
import {
  type BrokerCommand,
  type BrokerProcess,
  type MessageToBroker,
  type ProcessEvents,
  type StartProcess,
  type SupervisedBroker,
  type SupervisorChannel,
  SupervisorConnection,
} from '#supervisor';
import { parseBrokerFlags } from '../broker/command.ts';
import { createBrokerLogger, serveBroker, tuneMemory } from '../broker/run-broker.ts';
import { isSecureBroker } from '../broker/security-choice.ts';
import { startBrokerCommand } from '../broker/start.ts';
import { createRejectionListener } from '../broker/unhandled-errors.ts';
import { CliError, UsageError } from '../cli-error.ts';
import { portDenied } from '../listen-error.ts';
import { reportError } from '../report-error.ts';
import { MemoryBroker, type MemoryRun } from './memory-broker.ts';
import type { ClusterPlan } from './up-options.ts';

/** The brokers of `up --memory`. */
export interface EmbeddedBrokers {
  readonly startProcess: StartProcess;
  /**
   * Opens the control port. Call this before the brokers start.
   * @returns undefined if the cluster has logins or ACLs, because only a running broker could tell who is an admin
   * @throws CliError if the port is not available
   */
  openControl(supervised: readonly SupervisedBroker[]): Promise<ControlPort | undefined>;
}

/** What all runs of all brokers share. */
interface Shared {
  readonly clock: ClusterClock;
  readonly disks: ReadonlyMap<number, Disk>;
  hooksOf(id: number): BrokerHooks;
  /** The content of the init file, as the brokers have read it. */
  description?: Description | undefined;
}

/**
 * Prepares this process to run the brokers of `up --memory`. Each runs the `broker` command in a simulated process, which saves the start
 * time and the memory of a real one.
 */
export function embedBrokers(plan: ClusterPlan): EmbeddedBrokers {
  const { brokers, properties, hosts, controlPort: port = 0 } = plan;
  tuneMemory(properties, brokers.length);
  // End all brokers after an unexpected error, because nothing tells which of them it has corrupted.
  const onFatal = (error: unknown) => process.exit(reportError(error));
  process.on('unhandledRejection', (error) => createRejectionListener(pinoLogger(), onFatal)(error));
  // A disk outlasts the processes of its broker, so that a stopped broker comes back with its records and its vote.
  const disks = new Map(brokers.map(({ id }) => [id, memoryDisk()]));
  const clock = new ClusterClock(new NodeClock());
  let members: MemoryBroker[] = [];
  const { hooksOf, ...observers } = observeBrokers(clock, () => members);
  const shared: Shared = { clock, disks, hooksOf: (id) => (members.length === 0 ? {} : hooksOf(id)) };
  return {
    startProcess: (command, events) =>
      startEmbeddedBroker(
        command,
        events,
        shared,
        members.find(({ supervised }) => supervised.plan === command),
      ),
    async openControl(supervised) {
      if (isSecureBroker(plan)) {
        if (plan.controlPort === undefined) return undefined;
        throw new UsageError(
          '--control-port',
          String(port),
          'cannot be combined with TLS, logins or ACLs',
          'Use startCluster({ security })',
        );
      }
      members = supervised.map((broker) => new MemoryBroker(broker, properties, () => members));
      const attach = async (): Promise<KafkaCluster> => {
        const { attachCluster } = await import('#embed/control/attach-cluster.ts');
        while (supervised.some(({ hasStarted }) => !hasStarted)) await sleep(clock, 10);
        return attachCluster({ ...observers, brokers: members, clock, control, description: shared.description });
      };
      const options = { hosts, port, shownHost: 'localhost', properties, isDurable: plan.bucket !== undefined };
      const control = await openControlPort(nodePlatform().network, options, attach).catch((error: unknown) => {
        if (!(error instanceof NetworkError)) throw error;
        throw new CliError(`--control-port=${port}: ${error.code === 'EADDRINUSE' ? 'already in use. Choose another port.' : portDenied}`);
      });
      return control;
    },
  };
}

function startEmbeddedBroker(
  { args }: BrokerCommand,
  { onMessage, onExit }: ProcessEvents,
  shared: Shared,
  member: MemoryBroker | undefined,
): BrokerProcess {
  const { clock, disks } = shared;
  const inbox = new PassThrough({ objectMode: true });
  const exit = Promise.withResolvers<Parameters<typeof onExit>>();
  const started = Promise.withResolvers<void>();
  const exited = exit.promise.then((result) => onExit(...result));
  const run: MemoryRun = { started: Promise.race([started.promise, exited]), exited, kill: () => void end(null, 'SIGKILL') };
  member?.noteRun(run);
  let hasEnded = false;
  const end = async (...result: Parameters<typeof onExit>) => {
    hasEnded = true;
    run.broker = undefined;
    await run.process?.kill();
    exit.resolve(result);
  };
  const channel: SupervisorChannel = {
    send: (message) => hasEnded || onMessage(message),
    listen: (handle) => inbox.on('data', (message: MessageToBroker) => hasEnded || handle(message)),
  };
  void startBrokerCommand(parseBrokerFlags(args), (settings, options) => {
    const real = { ...nodePlatform({ log: createBrokerLogger(settings) }), clock };
    shared.description = options.init;
    const embedded = new EmbeddedProcess({ ...real, disk: disks.get(settings.id)!, connectionLimit: connectionsPerBroker(disks.size) });
    run.process = embedded;
    if (hasEnded) void embedded.kill();
    const platform = { ...real, clock: embedded.platform.clock, network: embedded.platform.network };
    const supervisor = new SupervisorConnection({ clock: real.clock, network: platform.network }, channel);
    return serveBroker(settings, options, {
      platform,
      supervisor,
      stopRequested: supervisor.stopRequested,
      diskInMemory: embedded.platform.disk,
      async start(brokerOptions) {
        const broker = await Broker.start({ ...brokerOptions, ...shared.hooksOf(settings.id) });
        if (!hasEnded) run.broker = broker;
        started.resolve();
        return broker;
      },
    });
  })
    .catch(reportError)
    .then((code) => end(code, null));
  return {
    pausesNetwork: false,
    send: (message) => inbox.write(message),
    pause: () => run.process?.stop(),
    resume: () => run.process?.resume(),
    kill: run.kill,
  };
}

/** Divides the descriptors of this process among its brokers. They have no files, so connections get that part too. */
function connectionsPerBroker(count: number): number {
  const { files, connections } = descriptorLimits();
  return Math.floor((files + connections) / count);
}
