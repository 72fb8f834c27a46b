import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Program } from '#cli/testing.ts';
import { type ProgramResult, run, runSuccessfully } from './processes.ts';

/** A simulated machine: a network namespace with its own address, in which the host names of all machines are known. */
interface Member {
  readonly name: string;
  readonly namespace: string;
  readonly address: string;
}

/** The machine on which a process runs. */
export interface Machine {
  readonly address: string;
  /** The command that executes its arguments on this machine. */
  readonly wrapper: readonly string[];
}

let networkCount = 0;

/**
 * Simulated machines that are connected by a network bridge, like the containers of a Compose network. Creating them needs root; {@link
 * close} removes them.
 */
export class SimulatedNetwork {
  readonly #tag = `k${process.pid}n${networkCount++}`;
  readonly #bridge = `${this.#tag}b`;
  readonly #members = new Map<string, Member>();
  readonly #network: string;

  private constructor(network: string) {
    this.#network = network;
  }

  /** @param network the first three numbers of the addresses; the last number is the position in `names`, from 1 */
  static async create(names: readonly string[], network = '10.213.77'): Promise<SimulatedNetwork> {
    await removeAbandonedNetworks();
    const created = new SimulatedNetwork(network);
    await ip('link', 'add', created.#bridge, 'type', 'bridge');
    await ip('link', 'set', created.#bridge, 'up');
    try {
      for (const [index, name] of names.entries()) await created.#connect(name, index + 1);
      const hosts = created.#hosts();
      for (const { namespace } of created.#members.values()) {
        mkdirSync(join('/etc/netns', namespace), { recursive: true });
        writeFileSync(join('/etc/netns', namespace, 'hosts'), hosts);
      }
      return created;
    } catch (error) {
      await created.close();
      throw error;
    }
  }

  async #connect(name: string, number: number): Promise<void> {
    const namespace = `${this.#tag}-${name}`;
    const [outer, inner] = [`${this.#tag}o${number}`, `${this.#tag}i${number}`];
    const address = `${this.#network}.${number}`;
    this.#members.set(name, { name, namespace, address });
    await ip('netns', 'add', namespace);
    await ip('link', 'add', outer, 'type', 'veth', 'peer', 'name', inner);
    await ip('link', 'set', inner, 'netns', namespace);
    await ip('link', 'set', outer, 'master', this.#bridge, 'up');
    await ip('-n', namespace, 'link', 'set', 'lo', 'up');
    await ip('-n', namespace, 'addr', 'add', `${address}/24`, 'dev', inner);
    await ip('-n', namespace, 'link', 'set', inner, 'up');
  }

  #hosts(): string {
    const lines = [...this.#members.values()].map(({ name, address }) => `${address} ${name}`);
    return `${['127.0.0.1 localhost', '::1 localhost', ...lines].join('\n')}\n`;
  }

  address(name: string): string {
    return this.#members.get(name)!.address;
  }

  machine(name: string): Machine {
    const { address, namespace } = this.#members.get(name)!;
    return { address, wrapper: ['ip', 'netns', 'exec', namespace] };
  }

  /** Lets this process reach the machines, from the address with the last number 254. */
  async connectThisMachine(): Promise<void> {
    await ip('addr', 'add', `${this.#network}.254/24`, 'dev', this.#bridge);
  }

  /**
   * Silently drops the packets between two machines, until {@link heal}. Needs nftables.
   * @param ports limits the cut to the connections that `from` opens, or has opened, to these ports of `to`
   */
  async cut(from: string, to: string, ports?: readonly number[]): Promise<void> {
    const only = (field: string) => (ports === undefined ? '' : `tcp ${field} { ${ports} }`);
    // Drop packets at the receiver, because the kernel reports a drop at the sender to the process.
    const drop = (match: string) => `table ip cuts { chain input { type filter hook input priority 0; ${match} drop; }; }`;
    await this.#nft(to, drop(`ip saddr ${this.address(from)} ${only('dport')}`));
    await this.#nft(from, drop(`ip saddr ${this.address(to)} ${only('sport')}`));
  }

  /** Ends all cuts. */
  async heal(): Promise<void> {
    for (const name of this.#members.keys()) await this.#nft(name, 'add table ip cuts; delete table ip cuts');
  }

  /** Changes the firewall in the machine's namespace. */
  async #nft(name: string, commands: string): Promise<void> {
    await ip('netns', 'exec', this.#members.get(name)!.namespace, 'nft', commands);
  }

  /** Runs a program in the machine's namespace until it exits. */
  run(name: string, command: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<ProgramResult> {
    const options = { timeoutMs: 120_000, env };
    return run('ip', ['netns', 'exec', this.#members.get(name)!.namespace, command, ...args], options);
  }

  /** Starts a program in the machine's namespace. It runs until {@link close} or until it is stopped. */
  start(name: string, command: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Program {
    const program = new Program('ip', ['netns', 'exec', this.#members.get(name)!.namespace, command, ...args], { env });
    this.#programs.push(program);
    return program;
  }

  readonly #programs: Program[] = [];

  /** Kills all processes of a machine, as Docker does when it stops a container. */
  async kill(name: string): Promise<void> {
    await killProcessesIn(this.#members.get(name)!.namespace);
  }

  async close(): Promise<void> {
    for (const name of this.#members.keys()) await this.kill(name);
    for (const program of this.#programs) program.signal('SIGKILL');
    for (const program of this.#programs) await program.ended;
    await removeNetwork(this.#tag);
  }
}

/**
 * Removes the networks of test processes that no longer exist, for example after Ctrl-C. The bridge of such a network keeps the route to
 * its addresses, so this machine could not reach a new network with the same addresses.
 */
async function removeAbandonedNetworks(): Promise<void> {
  const bridges = await ip('-brief', 'link', 'show', 'type', 'bridge');
  for (const [, tag, pid] of bridges.matchAll(/^(k(\d+)n\d+)b /gm)) if (!existsSync(`/proc/${pid}`)) await removeNetwork(tag!);
}

/** Removes the machines and the bridge of a network. Another process may be removing them at the same time. */
async function removeNetwork(tag: string): Promise<void> {
  const namespaces = (await ip('netns', 'list')).match(new RegExp(`^${tag}-\\S+`, 'gm')) ?? [];
  for (const namespace of namespaces) {
    await killProcessesIn(namespace);
    await ip('netns', 'delete', namespace).catch(() => {});
    rmSync(join('/etc/netns', namespace), { recursive: true, force: true });
  }
  await ip('link', 'delete', `${tag}b`).catch(() => {});
}

async function killProcessesIn(namespace: string): Promise<void> {
  const ids = (await ip('netns', 'pids', namespace).catch(() => '')).split('\n').filter(Boolean);
  if (ids.length > 0) await run('bash', ['-c', `kill -KILL ${ids.join(' ')}`]);
}

function ip(...args: string[]): Promise<string> {
  return runSuccessfully('ip', args);
}
