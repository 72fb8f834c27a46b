import { hostname } from 'node:os';
import { Broker, type BucketOptions, RejoinError, rolesOf, threadHeapBytesOf } from '#broker';
import { BucketError } from '#bucket';
import { type BrokerCertificateFiles, parseMemberCall, updateRecordedSuperUsers } from '#certificates';
import { expectBrokers, expectsCluster, reportHealth, runsInImage, saveBrokerAddress } from '#container/status.ts';
import { createHttpListener } from '#http';
import type { Description } from '#init';
import { type ConfigTexts, readConfig } from '#metadata';
import { saveSettings } from '#migrate/graduate/saved-settings.ts';
import {
  background,
  collectNearLimit,
  createLeveledLogger,
  type Disk,
  DiskError,
  formatAddress,
  ignoreError,
  type Logger,
  limitHeapGrowth,
  limitThreadHeaps,
  memoryDisk,
  NetworkError,
  NodeClock,
  nodePlatform,
  type Platform,
  pinoLogger,
  releaseIdleMemory,
  resolveBrokerMemory,
  returnFreeMemory,
  returnLargeBuffers,
  stderrAuditOutput,
} from '#platform';
import { KafkaError } from '#protocol';
import { ClusterMismatchError } from '#raft';
import { LogDirectoryError } from '#storage';
import { connectToParent, containerMemoryPerBroker, quietAuditOutput, SupervisorConnection } from '#supervisor';
import { InvalidInputError, isError, type UserError } from '#util';
import { CliError } from '../cli-error.ts';
import { hasBrokerData } from '../data-directories.ts';
import { withDiskAdvice } from '../disk-advice.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { explainHostError, portDenied } from '../listen-error.ts';
import { print, printNotice } from '../print.ts';
import { keepProcessAlive, onStopSignals } from '../signals.ts';
import { connectOnLoopback, connectToSelfDirectly, warnIfUnknown } from './advertised-host.ts';
import { rememberBucket } from './bucket.ts';
import { announceAdmin, warnIfAdminIsUnused } from './first-start.ts';
import { httpAccessOf } from './http-access.ts';
import { findSpecificHost } from './listeners.ts';
import type { BrokerSettings } from './options.ts';
import { hasSecureListener } from './security-choice.ts';
import { createRejectionListener } from './unhandled-errors.ts';

/** How long to wait for other brokers before "Broker 1 running on :8080" is printed anyway. */
const readinessTimeoutMs = 1500;

/** Additional wait before that line is printed, while the broker is still joining a reachable cluster. */
const joinTimeoutMs = 10_000;

/** How long the members of an open cluster may need to send a rejoin request to a broker that has come back with an empty disk. */
const rejoinRequestWaitMs = 4_000;

/** Leaves time to save the code cache, which happens 1 s after the broker is running. */
const heapTuningDelayMs = 4_000;

/** The data directory of a broker with --memory, on a virtual disk. */
const memoryDirectory = '/memory';

export interface RunOptions {
  /** Print the message "Broker 1 running on :8080" as JSON. */
  readonly asJson?: boolean | undefined;
  /** The certificates of a secure broker. */
  readonly certificates?: BrokerCertificateFiles | undefined;
  /** The content of the init file, which is applied before the broker is ready. */
  readonly init?: Description | undefined;
  readonly bucket?: BucketOptions | undefined;
  /** Resolves with an error if the running broker must stop. */
  readonly lateRefusal?: Promise<UserError> | undefined;
}

/** The process in which a broker runs. */
interface BrokerHost {
  readonly platform: Platform;
  readonly supervisor: SupervisorConnection | undefined;
  readonly stopRequested: Promise<void>;
  /** The disk of a broker with --memory. Default: an empty one. */
  readonly diskInMemory?: Disk;
  /** Starts the broker. `up --memory` adds its hooks here. Default: `Broker.start`. */
  readonly start?: typeof Broker.start;
}

/** Runs a broker in a dedicated process, until a signal or its supervisor stops it. */
export async function runBroker(settings: BrokerSettings, options: RunOptions): Promise<ExitCode> {
  const platform = nodePlatform({ log: createBrokerLogger(settings) });
  const supervisor = settings.isSupervised ? new SupervisorConnection(platform, connectToParent()) : undefined;
  // The broker's timers do not keep the process alive. Without this call, Node could exit in the middle of a shutdown.
  const releaseProcess = keepProcessAlive();
  tuneMemory(settings.properties, 1, supervisor && containerMemoryPerBroker(settings.peers.length + 1));
  const [stop, abort] = [Promise.withResolvers<void>(), Promise.withResolvers<ExitCode>()];
  const onRejection = createRejectionListener(platform.log, abort.reject);
  process.on('unhandledRejection', onRejection);
  const handlers = { onFirstSignal: () => stop.resolve(), onRepeatedSignal: abort.resolve };
  if (supervisor === undefined) onStopSignals(platform.clock, handlers);
  else {
    void supervisor.stopRequested.then(stop.resolve);
    // Ctrl-C and Ctrl-Break reach all processes of the terminal, but `up` decides when its brokers stop.
    for (const signal of ['SIGINT', 'SIGBREAK']) process.on(signal, () => {});
    // On SIGHUP, stop at once instead of waiting for `up` to stop this broker. Windows kills the processes of a closed console within 5 s.
    onStopSignals(platform.clock, handlers, ['SIGTERM', 'SIGHUP']);
  }
  const ending = serveBroker(settings, options, { platform, supervisor, stopRequested: stop.promise });
  return Promise.race([ending, abort.promise]).finally(() => {
    process.off('unhandledRejection', onRejection);
    releaseProcess();
  });
}

export function createBrokerLogger({ logLevel }: BrokerSettings): Logger {
  return createLeveledLogger(pinoLogger({ level: 'debug' }), logLevel);
}

/**
 * Tunes V8 and the allocator for the brokers of this process.
 * @param count the number of these brokers
 * @param containerBytes the part of the container's limit that each has. Default: an equal part of all memory
 */
export function tuneMemory(properties: ConfigTexts, count: number, containerBytes = nodePlatform().memoryBytes! / count): void {
  // Wait until the compiled code of the start has been saved, because that fails after a change of V8's flags.
  new NodeClock().after(heapTuningDelayMs, limitHeapGrowth);
  releaseIdleMemory();
  returnFreeMemory();
  returnLargeBuffers();
  const brokerBytes = resolveBrokerMemory(readConfig('broker', properties, 'memory.max.bytes'), containerBytes)!;
  collectNearLimit(count * brokerBytes);
  const threadBytes = threadHeapBytesOf(brokerBytes);
  if (threadBytes !== undefined) limitThreadHeaps(threadBytes);
}

/** Runs one broker until its host asks it to stop. Changes nothing that belongs to the whole process. */
export function serveBroker(
  settings: BrokerSettings,
  { asJson = false, certificates, init, lateRefusal, bucket }: RunOptions,
  host: BrokerHost,
): Promise<ExitCode> {
  const { supervisor, stopRequested } = host;
  // A controller-only node skips the init file, because it serves no clients. Applying the file would mean waiting for brokers, which in
  // turn wait for this controller.
  if (!rolesOf(settings.properties).isBroker) init = undefined;
  for (const note of settings.notes) printNotice(`note: ${note}`);
  const platform = createPlatform(settings, host);
  const { log: logger } = platform;
  if (!settings.advertisesLocalAddress && !settings.isSupervised) void warnIfUnknown(settings.advertisedHost);
  let startsAlone = settings.peers.length === 0 && settings.directory !== undefined && !hasBrokerData(platform.disk, settings.directory);
  return new Promise<ExitCode>((resolve, reject) => {
    const start = () => startBroker(platform, settings, { ...host, certificates, init, bucket }, handleFatalError);
    const handleFatalError = (error: unknown) => {
      if (!(error instanceof RejoinError)) return reject(asFatalError(error, settings));
      // Restart the broker, so that it joins the cluster named in the stored rejoin request.
      starting = starting.then((broker) => broker.stop()).then(start);
      serve(starting);
    };
    let starting = start();
    stopRequested
      .then(async () => stopBroker(await starting, settings, supervisor))
      .then(
        // A clean shutdown on request is a success for service managers, so the exit code is 0.
        () => resolve(exitCodes.ok),
        // Report shutdown errors here. The handler of `starting` below reports startup errors.
        (error: unknown) => reject(asCliError(error, settings)),
      );
    let isAnnounced = false;
    const serve = (run: Promise<Broker>): void =>
      void run.then(
        async (broker) => {
          broker.status.awaitsAdmin = certificates?.awaitsAdmin ?? false;
          broker.status.awaitsOldCluster = startsAlone && supervisor === undefined;
          startsAlone = false;
          platform.clock.after(rejoinRequestWaitMs, () => (broker.status.awaitsOldCluster = false));
          void lateRefusal?.then((refusal) => broker.stop().finally(() => reject(refusal)));
          supervisor?.notifyListening();
          void supervisor?.reportReadiness(broker.status);
          if (settings.directory !== undefined)
            saveSettings(platform.disk, settings.directory, settings).catch((error: unknown) =>
              logger.warn({ error: String(error) }, 'could not save the settings of this broker for `graduate`'),
            );
          if (settings.directory !== undefined && bucket !== undefined)
            background(rememberBucket(bucket, settings.directory, platform.disk), logger, 'save the location of the bucket', 'debug');
          // Scripts send requests as soon as they see the "running" line, so wait until the broker is ready. Wait only 1.5 s, because the
          // other brokers may start later.
          let ready = init === undefined && (await broker.whenReady(readinessTimeoutMs));
          if (certificates === undefined)
            background(updateRecordedSuperUsers(broker, settings.properties), logger, 'record the super users');
          const handleRefusal = (error: unknown) => {
            if (!(error instanceof InvalidInputError)) throw error;
            return broker.stop().finally(() => reject(error));
          };
          const securing = certificates?.handleStart(broker, platform).then((admin) => {
            broker.status.awaitsAdmin = false;
            if (admin !== undefined && supervisor === undefined) announceAdmin(admin, platform.log);
            // With `up`, only one broker prints this warning, because all would print the same one.
            if (admin === undefined && (supervisor === undefined || settings.id === 1))
              background(warnIfAdminIsUnused(broker, process.env, platform.disk), logger, 'check KAFKA_LITE_ADMIN', 'warn');
          }, handleRefusal);
          if (init !== undefined) {
            const { applyInit } = await import('./apply-init.ts');
            ready = await applyInit(broker, platform, { description: init, settings, securing }).catch((error: unknown) => {
              if (run === starting) void broker.stop().finally(() => reject(error));
              return false;
            });
            if (!ready) return;
          }
          // Wait until this broker is unfenced, because a fenced broker leads no partition of a new topic.
          if (!ready) ready = await broker.status.whenJoined(platform.clock, joinTimeoutMs);
          if (ready) await securing;
          // Print nothing if `up` started this broker, because `up` prints a single message when all of its brokers are ready.
          if (supervisor !== undefined || isAnnounced || broker.status.state === 'stopping') return;
          isAnnounced = true;
          const { id } = settings;
          const { port } = broker;
          const address = formatAddress({ host: findSpecificHost(settings.hosts) ?? 'localhost', port });
          print(asJson ? `${JSON.stringify({ id, port, address, ready })}\n` : `Broker ${id} running on :${port}\n`);
        },
        (error: unknown) => reject(asCliError(error, settings)),
      );
    serve(starting);
    // Ignore errors here, because `serve` already reports a failed start.
    if (runsInImage(process.env)) reportToContainer(settings, host.platform, () => starting, asJson).catch(ignoreError);
  });
}

/**
 * Stops the broker. @throws CliError if some records were not uploaded to the bucket, because the operator must know that before deleting
 * this disk
 */
async function stopBroker(broker: Broker, { id, directory }: BrokerSettings, supervisor: SupervisorConnection | undefined): Promise<void> {
  const { backup } = broker;
  supervisor?.extendStop(backup.shutdownTimeoutMs);
  await broker.stop();
  if (backup.leftBehind === undefined) return;
  const help =
    directory && `Keep ${directory} if you need its records. The broker uploads them when it runs with a bucket that accepts them.`;
  throw new CliError(`Broker ${id} has stopped, but ${backup.leftBehind}.`, exitCodes.failed, help === undefined ? {} : { help });
}

function createPlatform(
  { directory, hosts, port, peers, advertisedHost, advertisedPort = port, advertisesLocalAddress, properties }: BrokerSettings,
  { platform, supervisor, diskInMemory }: BrokerHost,
): Platform {
  const network = supervisor?.network;
  const memoryBytes = supervisor && containerMemoryPerBroker(peers.length + 1);
  // Under `up`, filter the audit output only if there is no audit log file. If there is a file, the output gets only the lines that are
  // missing from the file. Filtering would lose those lines.
  const isQuiet = supervisor !== undefined && !properties.get('audit.log.file');
  return {
    ...platform,
    ...(memoryBytes !== undefined && { memoryBytes }),
    auditOutput: isQuiet ? quietAuditOutput(stderrAuditOutput(), platform.log) : stderrAuditOutput(),
    ...(directory === undefined && { disk: diskInMemory ?? memoryDisk(), settingsDisk: platform.disk }),
    ...(!advertisesLocalAddress &&
      port !== 0 && {
        network: connectToSelfDirectly(
          platform.network,
          { host: advertisedHost, port: advertisedPort },
          { host: findSpecificHost(hosts) ?? 'localhost', port },
        ),
      }),
    ...(network !== undefined && { network: advertisesLocalAddress ? network : connectOnLoopback(network, advertisedHost) }),
  };
}

function startBroker(
  platform: Platform,
  settings: BrokerSettings,
  { supervisor, certificates, init, bucket, start = (options) => Broker.start(options) }: RunOptions & BrokerHost,
  onFatal: (error: unknown) => void,
): Promise<Broker> {
  const { id: nodeId, properties, hosts } = settings;
  return start({
    platform,
    certificates: certificates?.cluster,
    bucket,
    unconfirmedAdmin: () => certificates?.unconfirmedAdmin,
    // An open broker gets calls too, while its cluster changes to TLS.
    onUnknownProtocol(bytes) {
      const call = parseMemberCall(bytes);
      if (call !== undefined) certificates?.receiveCall(call);
      return call !== undefined;
    },
    awaitsInit: init !== undefined,
    isStartReported: () => supervisor?.reportsStart === true,
    config: {
      nodeId,
      port: settings.port,
      hosts,
      listenerName: settings.listenerName,
      advertisedHost: settings.advertisedHost,
      ...(settings.advertisedPort !== undefined && { advertisedPort: settings.advertisedPort }),
      advertisesLocalAddress: settings.advertisesLocalAddress,
      moreListeners: settings.moreListeners,
      peers: settings.peers,
      properties,
      directory: settings.directory ?? memoryDirectory,
    },
    http: (backend) =>
      createHttpListener({
        backend,
        clock: platform.clock,
        log: platform.log.child({ part: 'http' }),
        access: { ...httpAccessOf(settings, hostname(), runsInImage(process.env)), defaultTicketSecret: () => certificates?.ticketSecret },
        ...(supervisor !== undefined && { controls: supervisor, gate: () => supervisor.network.waitUntilReachable() }),
      }),
    onFatal,
  });
}

function asFatalError(error: unknown, { id }: BrokerSettings): CliError {
  if (error instanceof BucketError) return new CliError(`Cannot use the bucket: ${error.message}.`, exitCodes.usage, { cause: error });
  const code = error instanceof ClusterMismatchError ? exitCodes.usage : exitCodes.failed;
  return new CliError(`Broker ${id} stopped after a fatal error: ${errorMessage(error)}`, code, { cause: error });
}

/** Converts a startup error to a message that tells the user what to do. */
function asCliError(error: unknown, { id, port, hosts, directory, sources }: BrokerSettings): unknown {
  if (error instanceof ClusterMismatchError) return new CliError(error.message, exitCodes.usage, { cause: error });
  if (error instanceof NetworkError && error.code === 'EADDRINUSE') {
    return new CliError(
      `--port=${port}: the port is already in use. Stop the other process, or choose another port for broker ${id}.`,
      exitCodes.failed,
      { cause: error },
    );
  }
  if (error instanceof NetworkError && error.code === 'EACCES') {
    return new CliError(`--port=${port}: ${portDenied}`, exitCodes.failed, {
      cause: error,
    });
  }
  if (error instanceof NetworkError) return explainHostError(error, hosts);
  const source = directory === undefined ? '' : `--data=${directory}: `;
  if (error instanceof LogDirectoryError) return new CliError(`${source}${error.message}`, exitCodes.usage, { cause: error });
  if (error instanceof DiskError) return new CliError(`${source}${withDiskAdvice(error)}`, exitCodes.usage, { cause: error });
  if (error instanceof KafkaError && error.errorName === 'INVALID_CONFIG') {
    const name = error.message.split('=', 1)[0] ?? '';
    return new CliError(`${sources.get(name) ?? '--config'}: ${error.message}`, exitCodes.usage, { cause: error });
  }
  return error;
}

function errorMessage(error: unknown): string {
  return isError(error) ? error.message : String(error);
}

/**
 * Publishes the address and health of this broker for the health check and the commands in the same container. If `up` has started the
 * broker, `up` saves the address.
 * @param current returns the current broker instance, which changes when the broker restarts for a rejoin request
 */
async function reportToContainer(
  settings: BrokerSettings,
  platform: Platform,
  current: () => Promise<Broker>,
  asJson: boolean,
): Promise<void> {
  const { id, isSupervised } = settings;
  const route = localRouteOf({ ...settings, port: (await current()).port });
  const isOwn = isSupervised ? expectsCluster(platform.disk, settings.peers.length + 1) : await expectBrokers(platform.disk, [id]);
  if (!isOwn) return;
  if (!isSupervised) await saveBrokerAddress(platform, formatAddress(route.listener), route);
  const findFailure = async () => {
    const { status } = await current();
    // Under `up`, a retired broker counts as healthy, because the cluster no longer needs it.
    return isSupervised && status.isRetired ? undefined : status.findProbeFailure();
  };
  const announce = asJson ? printNotice : (line: string) => print(`${line}\n`);
  await reportHealth(platform, id, findFailure, isSupervised ? () => {} : announce);
}

/** Chooses a listener for the programs in the broker's container. Prefers one that needs no login. */
function localRouteOf({ listenerName, port, hosts, moreListeners, properties, advertisedHost, advertisedPort = port }: BrokerSettings) {
  const listeners = [{ name: listenerName, port, hosts, advertised: { host: advertisedHost, port: advertisedPort } }, ...moreListeners];
  const chosen = listeners.find(({ name }) => !hasSecureListener({ listenerName: name, hosts, properties })) ?? listeners[0]!;
  const listener = { host: findSpecificHost(chosen.hosts) ?? 'localhost', port: chosen.port };
  return { listener, advertised: chosen.advertised ?? listener };
}
