import { OptionError } from '#embed/explorer-interface.ts';
import { type Address, type Clock, type Connection, formatAddress, type Listener, maxPort, NodeNetwork } from '#platform';
import { builtInTypeOf, getOrInsert, hideSecret } from '#util';
import type { Access } from '../observe/trace.ts';

/** The first `host:port` of a text, or of a URL after its user and password. */
const addressInText = /^((?:[^/]*\/\/)?(?:[^/?]*@)?)(\[[\da-f:.]+\]|[\w.-]+):(\d{1,5})(?=$|[/?;])/i;
const proxyHost = '127.0.0.1';

export interface Proxied {
  readonly server: Address;
  readonly proxy: Address;
  /** The given text, with the address of the proxy. */
  readonly text: string;
}

/**
 * Wrappers and proxies between the services and their databases, for all runs of a test. All databases fail together. The explorer knows no protocol and no
 * content: it sees only the calls.
 */
export class Database {
  /** Whether the test has given the explorer a database. */
  isKnown = false;
  /** Monotonic times of the last use that has succeeded, of the last one that has failed, and of a server's last answer. */
  usedAt = 0;
  answeredAt = 0;
  failedAt = 0;
  isDown: () => boolean = () => false;
  /** Set by the current run. A call waits for the result, and never arrives after 'close'. */
  onCall: (access: Access, connection?: object) => Promise<'close' | undefined> | 'close' | undefined = () => undefined;
  readonly #clock: Clock;
  /** The listeners by the address of their server. A proxy keeps its port, so that a service may keep its settings between runs. */
  readonly #proxies = new Map<string, Promise<Listener>>();
  /** The methods that have returned a promise. They must reject instead of throwing. */
  readonly #asynchronous = new WeakSet<object>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(): void {
    this.isKnown = true;
  }

  /** Notes that a service uses its database. @returns false if that must fail */
  use(): boolean {
    const isDown = this.isDown();
    this[isDown ? 'failedAt' : 'usedAt'] = this.#clock.monotonic();
    return !isDown;
  }

  /** Like {@link use}, for a call that a fault may hold. Returns a promise only if it does. */
  call(access: Access, connection?: object): boolean | Promise<boolean> {
    const held = this.onCall(access, connection);
    if (held === 'close') return false;
    return held === undefined || access === 'synchronous-object' ? this.use() : held.then((end) => end === undefined && this.use());
  }

  /** See `ExploreRun.database`. @param isTest tells whether the caller is the test */
  wrap<Store extends object>(store: Store, isTest: () => boolean, createError: () => unknown = createOutageError): Store {
    const [wrappers, originals] = [new WeakMap<object, object>(), new WeakMap<object, unknown>()];
    const unwrap = (value: unknown) => originals.get(value as object) ?? value;
    const check = () => {
      if (!isTest() && !this.call('synchronous-object')) throw createError();
    };
    const apply = (method: (...args: unknown[]) => unknown, self: unknown, args: unknown[]) => {
      // Pass the original as `this`. Maps and private fields need that.
      const result = Reflect.apply(method, unwrap(self), args.map(unwrap));
      if (typeof Object(result).then === 'function') this.#asynchronous.add(method);
      // Return the wrapper for a chain of calls, such as `map.set().set()`.
      return result === unwrap(self) ? self : result;
    };
    const call = (method: (...args: unknown[]) => unknown, self: unknown, args: unknown[]) => {
      if (isTest() || !(this.#asynchronous.has(method) || builtInTypeOf(method) === 'AsyncFunction')) {
        check();
        return apply(method, self, args);
      }
      const finish = (succeeds: boolean) => (succeeds ? apply(method, self, args) : Promise.reject(createError()));
      const outcome = this.call('object');
      return typeof outcome === 'boolean' ? finish(outcome) : outcome.then(finish);
    };
    const handler: ProxyHandler<object> = {
      get(target, name) {
        const value = Reflect.get(target, name);
        if (name === 'constructor' || Object(value) !== value || Object.getOwnPropertyDescriptor(target, name)?.writable === false)
          return value;
        if (typeof value === 'function' || hasMethods(value)) return isTest() && typeof value !== 'function' ? value : wrapperOf(value);
        // Hand out data as it is, because a proxy cannot be cloned or compared. Reading it counts as the call.
        check();
        return value;
      },
      set(target, name, value) {
        check();
        return Reflect.set(target, name, unwrap(value));
      },
      deleteProperty(target, name) {
        check();
        return Reflect.deleteProperty(target, name);
      },
      apply: (method, self, args) => call(method as () => unknown, self, args),
    };
    const wrapperOf = (part: object) => {
      // A proxy must return the very properties of a frozen object, so wrap a copy.
      const isFrozen = Object.isFrozen(part) && builtInTypeOf(part) === 'Object';
      const wrapper =
        wrappers.get(part) ?? new Proxy(isFrozen ? Object.assign(Object.create(Object.getPrototypeOf(part)), part) : part, handler);
      wrappers.set(part, wrapper);
      originals.set(wrapper, part);
      return wrapper;
    };
    if (Object(store) !== store)
      throw new OptionError(
        'run.database(): store',
        hideSecret(String(store)),
        'must be an object',
        'For a server, use run.proxy(address)',
      );
    this.add();
    return wrapperOf(store) as Store;
  }

  /** See `ExploreRun.proxy`. @throws OptionError */
  async proxy(text: string): Promise<Proxied> {
    const [found, before, host = '', port] = addressInText.exec(text) ?? [];
    if (found === undefined || Number(port) > maxPort)
      throw new OptionError('address', hideSecret(String(text)), 'has no host and port', 'Example: postgres://app@localhost:5432/shop');
    const server = { host: host.replaceAll(/^\[|\]$/g, ''), port: Number(port) };
    const listening = getOrInsert(this.#proxies, formatAddress(server), () => {
      const network = new NodeNetwork({ keepsAlive: false });
      return network.listen({ hosts: [proxyHost], port: 0 }, (client) => {
        if (this.use()) this.#relay(client, network.connect(server));
        else client.destroy();
      });
    });
    this.add();
    const proxy = { host: proxyHost, port: (await listening).port };
    return { server, proxy, text: before + formatAddress(proxy) + text.slice(found.length) };
  }

  /** Closes the proxies. Leaves their connections open, because a pool that loses an idle connection may throw. */
  async close(): Promise<void> {
    for (const listening of this.#proxies.values()) await (await listening).close();
  }

  /**
   * Closes a connection only when the service sends on it. So each failure is seen, and no request runs without its response. A call is what
   * the service sends after the server has answered.
   */
  #relay(client: Connection, server: Connection): void {
    let hasAnswer = true;
    let held: Promise<boolean> | undefined;
    const send = (bytes: Buffer, succeeds: boolean) => (succeeds ? server.write([bytes]) || client.pause() : client.destroy());
    client.onData((bytes) => {
      const outcome = hasAnswer ? this.call('server', client) : this.use();
      hasAnswer = false;
      if (held === undefined && typeof outcome === 'boolean') return void send(bytes, outcome);
      const earlier = held;
      held = (async () => {
        const succeeds = (await earlier) !== false && (await outcome);
        send(bytes, succeeds);
        return succeeds;
      })();
    });
    server.onData((bytes) => {
      hasAnswer = true;
      this.answeredAt = this.#clock.monotonic();
      if (!client.write([bytes])) server.pause();
    });
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      to.onDrain(() => from.resume());
      from.onEnd(() => to.end());
      from.onClose((error) => (error === undefined && from === server ? to.end() : to.destroy()));
    }
  }
}

/** Whether an object is a part of a database's interface, such as a repository, and not data. */
function hasMethods(value: object): boolean {
  if (builtInTypeOf(value) !== 'Object') return false;
  const isInstance = Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype) !== null;
  return isInstance || Object.values(value).some((property) => typeof property === 'function');
}

function createOutageError(): Error {
  return Object.assign(new Error('The database is unavailable (a fault of explore).'), { code: 'ECONNREFUSED' });
}
