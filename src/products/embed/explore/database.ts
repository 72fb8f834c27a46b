import { type Address, type Clock, type Connection, formatAddress, type Listener, maxPort, NodeNetwork } from '#platform';
import { builtInTypeOf, getOrInsert, hideSecret } from '#util';
import { OptionError } from '../option-error.ts';

/** The first `host:port` of a text, or of a URL after its user and password. */
const addressInText = /^((?:[^/]*\/\/)?(?:[^/?]*@)?)(\[[\da-f:.]+\]|[\w.-]+):(\d{1,5})(?=$|[/?;])/i;
const proxyHost = '127.0.0.1';
/** The types of value that can be a part of a database, such as a table. */
const containers = new Set(['Object', 'Array', 'Map', 'Set']);

export interface Proxied {
  readonly server: Address;
  readonly proxy: Address;
  /** The given text, with the address of the proxy. */
  readonly text: string;
}

/**
 * The way from the services to their databases, for all runs of a test. All databases fail together. The explorer knows no protocol and no
 * content: it sees only whether a database is used.
 */
export class Database {
  /** Whether the test has given the explorer a database. */
  isKnown = false;
  /** Monotonic times of the last use that has succeeded, and of the last one that has failed. */
  usedAt = 0;
  failedAt = 0;
  isDown: () => boolean = () => false;
  readonly #clock: Clock;
  /** The listeners by the address of their server. A proxy keeps its port, so that a service may keep its settings between runs. */
  readonly #proxies = new Map<string, Promise<Listener>>();
  /** The methods that have returned a promise. They must reject instead of throwing. */
  readonly #asynchronous = new Set<string | symbol>();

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

  /** See `ExploreRun.database`. @param isTest tells whether the caller is the test */
  wrap<Store extends object>(store: Store, isTest: () => boolean, createError: () => unknown = createOutageError): Store {
    const wrappers = new WeakMap<object, object>();
    const check = () => {
      if (!isTest() && !this.use()) throw createError();
    };
    const call = (name: string | symbol, method: (...args: unknown[]) => unknown, target: object, args: unknown[]) => {
      try {
        check();
      } catch (error) {
        if (this.#asynchronous.has(name) || builtInTypeOf(method) === 'AsyncFunction') return Promise.reject(error);
        throw error;
      }
      // Pass the original as `this`. Maps and private fields need that.
      const result = Reflect.apply(method, target, args);
      if (typeof Object(result).then === 'function') this.#asynchronous.add(name);
      return result;
    };
    const handler: ProxyHandler<object> = {
      get(target, name) {
        const value = Reflect.get(target, name);
        if (name === 'constructor' || Object.getOwnPropertyDescriptor(target, name)?.writable === false) return value;
        if (typeof value === 'function') return new Proxy(value, { apply: (method, _, args) => call(name, method, target, args) });
        return containers.has(builtInTypeOf(value)) && !isTest() ? wrapperOf(value) : value;
      },
      set(target, name, value) {
        check();
        return Reflect.set(target, name, value);
      },
      deleteProperty(target, name) {
        check();
        return Reflect.deleteProperty(target, name);
      },
      apply: (target, self, args) => call('', target as () => unknown, self, args),
    };
    const wrapperOf = (part: object) => wrappers.get(part) ?? wrappers.set(part, new Proxy(part, handler)).get(part)!;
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

  /** Closes a connection only when the service sends on it. So each failure is seen, and no request runs without its response. */
  #relay(client: Connection, server: Connection): void {
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      from.onData((bytes) => {
        if (from === client && !this.use()) client.destroy();
        else if (!to.write([bytes])) from.pause();
      });
      to.onDrain(() => from.resume());
      from.onEnd(() => to.end());
      from.onClose((error) => (error === undefined && from === server ? to.end() : to.destroy()));
    }
  }
}

function createOutageError(): Error {
  return Object.assign(new Error('The database is unavailable (a fault of explore).'), { code: 'ECONNREFUSED' });
}
