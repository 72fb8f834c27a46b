import { MetadataLoader } from '#metadata';
import { background, type Disk, formatAddress, ignoreError, LogLimiter, NetworkError, type Platform, type Timer } from '#platform';
import { KafkaError, type RequestOf, type ResponseInput } from '#protocol';
import { compareClusters, type PeerStatus } from '#protocol/extensions/compare-clusters.ts';
import { readJsonWithChecksum, writeJsonWithChecksum } from '#raft';
import { ownFiles } from '#storage/format/own-files.ts';
import type { MembershipParts } from '../membership-parts.ts';
import { removeRejoinRequest, saveRejoinRequest } from './rejoin-request.ts';
import { logEndOf, sharesLaterMetadata } from './rules.ts';
import { type LocalBroker, StartupMachine } from './startup-machine.ts';
import type { Call, PeerResponse, StartupEffect, StartupEvent } from './states.ts';

const requestOptions = { channel: 'identity', timeoutMs: 2000 };
const nobody = { id: -1, host: '', port: 0 };

export interface StartupOptions extends Pick<LocalBroker, 'peers' | 'image' | 'isRegistered' | 'hasController'> {
  readonly platform: Pick<Platform, 'clock' | 'disk'>;
  readonly parts: Pick<MembershipParts, 'rejoinRequest' | 'client' | 'endpoints' | 'log' | 'logDirectory' | 'raft'>;
  /** Called once, when this broker must stop. */
  onConflict(error: Error): void;
}

/**
 * Does the I/O for {@link StartupMachine}. Passes timer ticks and CompareClusters requests and responses to the machine as events, and
 * executes the effects that the machine returns.
 */
export class Startup {
  readonly #options: StartupOptions;
  readonly #machine: StartupMachine;
  /** The keys of the CompareClusters requests in flight. A new request with the same key is not sent. */
  readonly #calls = new Set<string>();
  readonly #warnings: LogLimiter;
  readonly #peersFile: string;
  #timer: Timer | undefined;

  constructor(options: StartupOptions) {
    const { platform, parts } = options;
    const { raft, logDirectory, rejoinRequest } = parts;
    const { host, port } = parts.endpoints[0]!;
    const broker = { ...options, raft, logDirectory, rejoinRequest, address: { host, port } };
    this.#options = options;
    this.#peersFile = `${logDirectory.path}/${ownFiles.peers}`;
    this.#machine = new StartupMachine(broker, readPeers(platform.disk, this.#peersFile));
    this.#warnings = new LogLimiter(platform.clock, { intervalMs: 60_000 });
  }

  start(): void {
    this.#dispatch({ type: 'start' });
  }

  stop(): void {
    this.#dispatch({ type: 'stop' });
  }

  /** See {@link StartupMachine.explainWait}. */
  explainWait(): string | undefined {
    return this.#machine.explainWait();
  }

  /** Handles CompareClusters. */
  async respond({ sender, expected }: RequestOf<typeof compareClusters>): Promise<ResponseInput<typeof compareClusters>> {
    const own = await this.#describeSelf();
    this.#dispatch({ type: 'request', own, sender, expected });
    const shares = sharesLaterMetadata(own, sender, expected);
    const laterMetadata = shares ? await this.#options.parts.raft.readAfter(logEndOf(sender)) : Buffer.alloc(0);
    return { errorCode: 'NONE', responder: own, laterMetadata };
  }

  #dispatch(event: StartupEvent): void {
    for (const effect of this.#machine.step(event, this.#options.platform.clock.monotonic()))
      background(this.#execute(effect), this.#options.parts.log, 'compare clusters with another broker', 'debug');
    if (['steppingDown', 'stopped'].includes(this.#machine.state.name)) this.#timer?.cancel();
  }

  #execute(effect: StartupEffect): unknown {
    const { platform, parts, image, onConflict } = this.#options;
    const { clock, disk } = platform;
    const { raft, log, logDirectory } = parts;
    switch (effect.type) {
      case 'scheduleTick':
        return (this.#timer = clock.after(effect.delayMs, () => this.#dispatch({ type: 'tick' })));
      case 'call':
        if (effect.skipsBackoff) parts.client.resetBackoff({ id: 'anyone', address: effect.call.address });
        return this.#call(effect.call);
      case 'replayLog': {
        const loader = new MetadataLoader({ clock, log });
        // A Raft leader may make this broker truncate its metadata log during the replay. The replay then fails.
        // In that case, fall back to the broker's current image.
        const replayed = raft.replay(loader).then(() => loader.image, image);
        return void replayed.then((image) => this.#dispatch({ type: 'replayed', logEndOffset: effect.logEndOffset, image }));
      }
      case 'savePeers':
        return writeJsonWithChecksum(disk, this.#peersFile, { addresses: effect.addresses });
      case 'noteReplica':
        return raft.noteReplica(effect.replica);
      case 'adopt':
        return raft.adopt(logEndOf(effect.own), effect.batches);
      case 'allowElection':
        return raft.allowElection(effect);
      case 'confirmLeadership':
        return raft.confirmLeadership();
      case 'removeRejoinRequest':
        return removeRejoinRequest(disk, logDirectory);
      case 'fail': {
        if (effect.rejoinRequest === undefined) return onConflict(effect.error);
        const saved = saveRejoinRequest(disk, logDirectory, effect.rejoinRequest).catch(ignoreError);
        return void saved.then(() => onConflict(effect.error));
      }
      case 'log':
        return log.info(effect.fields, effect.message);
      case 'warn':
        return this.#warnings.admit(effect.key) && log.warn(effect.fields, effect.message);
    }
  }

  async #call(call: Call): Promise<void> {
    const { address, expected = nobody } = call;
    const key = `${expected.id} ${formatAddress(address)}`;
    if (this.#calls.has(key)) return;
    this.#calls.add(key);
    try {
      const own = await this.#describeSelf();
      const response = await this.#options.parts.client
        .send({ id: 'anyone', address }, compareClusters, { sender: own, expected }, requestOptions)
        .then(
          ({ errorCode, responder, laterMetadata }) => (errorCode === 'NONE' ? { status: responder, laterMetadata } : undefined),
          readFailure,
        );
      this.#dispatch({ type: 'response', own, call, response });
    } finally {
      this.#calls.delete(key);
    }
  }

  async #describeSelf(): Promise<PeerStatus> {
    return this.#machine.describeSelf(BigInt(await this.#options.parts.raft.findFirstTimestamp()));
  }
}

function readFailure(error: unknown): PeerResponse | undefined {
  if (error instanceof NetworkError) return undefined;
  if (error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION') return { status: 'unknown' };
  throw error;
}

/**
 * Reads the `--peers` addresses that an earlier run has saved. Returns an empty list if the file is unreadable. At worst, this broker then
 * waits for more peers than necessary before it becomes the controller.
 */
function readPeers(disk: Disk, path: string): readonly string[] {
  try {
    return (readJsonWithChecksum(disk, path)?.['addresses'] as string[] | undefined) ?? [];
  } catch {
    return [];
  }
}
