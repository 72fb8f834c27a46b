import { unescape as unescapeName } from 'node:querystring';
import { type Address, isLoopback, type Platform, sleep, waitUpTo } from '#platform';

/**
 * The ZooKeeper session timeout. If a broker refuses to start and exits, ZooKeeper keeps its znode for this long. So brokers that start a
 * little later still see the znode.
 */
const sessionTimeoutMs = 20_000;
/**
 * The znode of a killed broker is gone after this time. It is longer than the session timeout, because ZooKeeper checks its sessions only
 * every few seconds.
 */
const expiryMs = sessionTimeoutMs + 5000;
const pollIntervalMs = 1000;
const maxResponseBytes = 1024 * 1024;
const [createOperation, getChildrenOperation, closeOperation] = [1, 8, -11];
const allPermissions = 31;
const ephemeralFlag = 1;

/**
 * Lets the brokers of a Compose file discover each other through its ZooKeeper. Each broker creates an ephemeral node in ZooKeeper's root,
 * and lists the root every second. ZooKeeper is optional: every error only causes a retry.
 */
export class ZooKeeperPresence {
  /** Resolves with the name of another broker as soon as ZooKeeper lists one. */
  readonly otherBroker: Promise<string>;
  readonly #platform: Pick<Platform, 'network' | 'clock'>;
  readonly #address: Address;
  readonly #prefix: string;
  readonly #node: string;
  readonly #path: string;
  /** The broker addresses from the latest listing of ZooKeeper's root, by znode. */
  #addresses = new Map<string, string>();
  readonly #found = Promise.withResolvers<string>();
  readonly #registered = Promise.withResolvers<void>();
  /** Ends the current session, and resolves when its connection is closed. */
  #endSession: (() => Promise<void>) | undefined;
  #hasLeft = false;
  /** The znodes that already existed when this broker first listed ZooKeeper's root. */
  #earlier: { readonly nodes: ReadonlySet<string>; readonly expireAtMs: number } | undefined;

  /**
   * @param connect the value of `zookeeper.connect`. Brokers with different chroot paths belong to different clusters
   * @param name the broker's id. A broker without an id uses its address, which may change at a restart
   * @param address the address of the inter-broker listener, if this broker wants to join the other brokers
   */
  constructor(platform: Pick<Platform, 'network' | 'clock'>, connect: string, name: string, address?: string) {
    const [, host = '', port = '2181'] = /^\[?([^,/]*?)\]?(?::(\d+))?(?:[,/]|$)/.exec(connect) ?? [];
    this.#platform = platform;
    this.#address = { host, port: Number(port) };
    this.#prefix = `kafka-lite${encodeURIComponent(/\/.+/.exec(connect)?.[0] ?? '')}@`;
    this.#node = this.#prefix + encodeURIComponent(name);
    this.#path = `/${this.#node}${address === undefined ? '' : `=${encodeURIComponent(address)}`}`;
    this.otherBroker = this.#found.promise;
    this.#connect();
  }

  /** Waits until this broker is registered in ZooKeeper, if a ZooKeeper container exists. That container may still be starting. */
  async whenRegistered(timeoutMs: number): Promise<void> {
    const { clock, network } = this.#platform;
    const { host } = this.#address;
    const wait = async () => {
      const isStarting = !isLoopback(host) && (await network.resolve?.(host))?.length !== 0;
      await waitUpTo(clock, isStarting ? timeoutMs : pollIntervalMs, this.#registered.promise);
    };
    await waitUpTo(clock, timeoutMs, wait());
  }

  /**
   * Waits until ZooKeeper lists `count` brokers. Two brokers cannot miss each other and form two clusters, because each registers itself
   * before it reads the list.
   * @returns the addresses of the other brokers. After a timeout, the list is incomplete. If this broker is not registered, returns an
   * empty list immediately
   */
  async findPeers(count: number, timeoutMs: number): Promise<string[]> {
    const { clock } = this.#platform;
    const deadline = clock.monotonic() + timeoutMs;
    if (!this.#addresses.has(this.#node)) return [];
    while (this.#addresses.size < count && clock.monotonic() < deadline) await sleep(clock, pollIntervalMs / 10);
    return [...this.#addresses].flatMap(([node, address]) => (node === this.#node ? [] : [address]));
  }

  /**
   * Removes this broker's znode. After a restart, the broker may have a different name, and would mistake the old znode for another broker.
   */
  async leave(): Promise<void> {
    this.#hasLeft = true;
    if (this.#endSession !== undefined) await waitUpTo(this.#platform.clock, pollIntervalMs, this.#endSession());
  }

  #connect(): void {
    if (this.#hasLeft) return;
    const { clock, network } = this.#platform;
    const connection = network.connect(this.#address, { timeoutMs: sessionTimeoutMs });
    const send = (...fields: Buffer[]) => connection.write([sized(Buffer.concat(fields))]);
    const closed = Promise.withResolvers<void>();
    // Try to create this broker's znode at every poll. Earlier attempts may have failed, because the znode from before a restart still
    // existed.
    const poll = () => {
      if (this.#hasLeft) return;
      this.#endSession = () => {
        send(int(closeOperation), int(closeOperation));
        return closed.promise;
      };
      const everyone = [int(1), int(allPermissions), sized('world'), sized('anyone')];
      send(int(createOperation), int(createOperation), sized(this.#path), sized(''), ...everyone, int(ephemeralFlag));
      send(int(getChildrenOperation), int(getChildrenOperation), sized('/'), Buffer.of(0));
    };
    let received = Buffer.alloc(0);
    let hasSession = false;
    connection.onData((bytes) => {
      received = Buffer.concat([received, bytes]);
      while (received.length >= 4 && received.length >= 4 + received.readUInt32BE()) {
        const response = received.subarray(4, 4 + received.readUInt32BE());
        received = received.subarray(4 + response.length);
        if (!hasSession) poll();
        else if (response.length >= 4 && response.readInt32BE() === getChildrenOperation) {
          this.#readChildren(response);
          clock.after(pollIntervalMs, poll);
        }
        hasSession = true;
      }
      if (received.length > maxResponseBytes) connection.destroy();
    });
    connection.onClose(() => {
      closed.resolve();
      void sleep(clock, pollIntervalMs).then(() => this.#connect());
    });
    // Send ZooKeeper's connect request: the protocol version, the last transaction id, the session timeout, and an empty session id and
    // password.
    send(int(0), Buffer.alloc(8), int(sessionTimeoutMs), Buffer.alloc(8), sized(Buffer.alloc(16)));
  }

  #readChildren(response: Buffer): void {
    const nodes = new Set<string>();
    this.#addresses = new Map();
    // The node names start after the request id, the last transaction id, an error code and the number of names.
    for (let position = 20; position + 4 <= response.length;) {
      const [node = '', address] = response.toString('utf8', position + 4, (position += 4 + response.readUInt32BE(position))).split('=');
      nodes.add(node);
      if (address !== undefined && node.startsWith(this.#prefix)) this.#addresses.set(node, unescapeName(address));
    }
    this.#earlier ??= { nodes, expireAtMs: this.#platform.clock.monotonic() + expiryMs };
    for (const node of nodes) {
      if (node === this.#node) this.#registered.resolve();
      else if (node.startsWith(this.#prefix) && !this.#mayBePreviousRun(node))
        this.#found.resolve(unescapeName(node.slice(this.#prefix.length)));
    }
  }

  /**
   * Whether the znode may belong to this same broker, from before it was killed and restarted with a different address. Such a znode
   * expires soon.
   */
  #mayBePreviousRun(node: string): boolean {
    const hasId = [node, this.#node].some((each) => /@\d+$/.test(each));
    return !hasId && this.#earlier!.nodes.has(node) && this.#platform.clock.monotonic() < this.#earlier!.expireAtMs;
  }
}

function int(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function sized(content: string | Buffer): Buffer {
  const bytes = Buffer.from(content);
  return Buffer.concat([int(bytes.length), bytes]);
}
