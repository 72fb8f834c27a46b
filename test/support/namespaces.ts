import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Program } from '#cli/testing.ts';
import { type Image, mountOver, nodeUser, unmount } from './dockerfile.ts';
import { type ProgramResult, run, runSuccessfully } from './processes.ts';

/** A simulated machine: a network namespace with its own address, in which the host names of all machines are known. */
interface Member {
  readonly name: string;
  readonly namespace: string;
  readonly address: string;
  /** Name of the network interface that connects this machine to the bridge. */
  readonly networkInterface: string;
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
  readonly #tag = `k${process.pid % 100_000}n${networkCount++}`;
  readonly #bridge = `${this.#tag}b`;
  readonly #members = new Map<string, Member>();
  readonly #containers: Container[] = [];
  readonly #folder: string;
  readonly #network: string;

  private constructor(folder: string, network: string) {
    this.#folder = folder;
    this.#network = network;
  }

  /** @param network the first three numbers of the addresses; the last number is the position in `names`, from 1 */
  static async create(names: readonly string[], folder: string, network = '10.213.77'): Promise<SimulatedNetwork> {
    const created = new SimulatedNetwork(folder, network);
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
    this.#members.set(name, { name, namespace, address, networkInterface: outer });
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

  /** Disconnects a machine from the network without closing its connections: all packets are lost. */
  async disconnect(name: string): Promise<void> {
    await ip('link', 'set', this.#members.get(name)!.networkInterface, 'nomaster');
  }

  async reconnect(name: string): Promise<void> {
    await ip('link', 'set', this.#members.get(name)!.networkInterface, 'master', this.#bridge);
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

  /** Starts a container of an image in the machine's namespace, with the files, user, environment and entry point of the image. */
  async container(name: string, image: Image, environment: Readonly<Record<string, string>>): Promise<Container> {
    const folder = join(this.#folder, `container-${this.#containers.length}`);
    // Hard links are faster than copies. Containers change only the files in /etc.
    mkdirSync(folder, { recursive: true });
    await runSuccessfully('cp', ['-al', image.layer, join(folder, 'upper')]);
    await runSuccessfully('cp', ['-a', '--remove-destination', join(image.layer, 'etc'), join(folder, 'upper')]);
    const merged = await mountOver(folder);
    writeFileSync(join(folder, 'upper', 'etc-hosts'), this.#hosts());
    await runSuccessfully('mount', ['--bind', join(folder, 'upper', 'etc-hosts'), join(merged, 'etc', 'hosts')]);
    const container = new Container({ name, folder, merged, namespace: this.#members.get(name)!.namespace, image, environment });
    this.#containers.push(container);
    return container;
  }

  /** Kills all processes of a machine, as Docker does when it stops a container. */
  async kill(name: string): Promise<void> {
    const ids = (await ip('netns', 'pids', this.#members.get(name)!.namespace).catch(() => '')).split('\n').filter(Boolean);
    if (ids.length > 0) await run('bash', ['-c', `kill -KILL ${ids.join(' ')}`]);
  }

  async close(): Promise<void> {
    for (const name of this.#members.keys()) await this.kill(name);
    for (const program of this.#programs) program.signal('SIGKILL');
    for (const program of this.#programs) await program.ended;
    for (const container of this.#containers) await container.remove();
    for (const { namespace } of this.#members.values()) {
      await ip('netns', 'delete', namespace).catch(() => {});
      rmSync(join('/etc/netns', namespace), { recursive: true, force: true });
    }
    await ip('link', 'delete', this.#bridge).catch(() => {});
  }
}

interface ContainerOptions {
  readonly name: string;
  readonly folder: string;
  readonly merged: string;
  readonly namespace: string;
  readonly image: Image;
  readonly environment: Readonly<Record<string, string>>;
}

/** A process that runs like a container of an image, in a network namespace. Its files remain after it exits. */
export class Container {
  readonly #options: ContainerOptions;
  #program: Program | undefined;

  constructor(options: ContainerOptions) {
    this.#options = options;
    this.start();
  }

  get program(): Program {
    return this.#program!;
  }

  start(): void {
    const { image, merged } = this.#options;
    // Docker gives a container a new /dev/shm on each start.
    const sharedMemory = join(merged, 'dev', 'shm');
    for (const file of readdirSync(sharedMemory)) rmSync(join(sharedMemory, file));
    const [command, ...args] = this.#within([...image.entrypoint, ...image.command]);
    this.#program = new Program(command!, args);
  }

  /** Runs the image's HEALTHCHECK in the container. */
  async isHealthy(): Promise<boolean> {
    return (await this.exec(...this.#options.image.healthcheck)).code === 0;
  }

  /** Runs a program in the container, like `docker exec`. */
  exec(...words: string[]): Promise<ProgramResult> {
    const [command, ...args] = this.#within(words);
    return run(command!, args, { timeoutMs: 120_000 });
  }

  /** Returns the path on this machine of a file in the container. */
  pathOf(file: string): string {
    return join(this.#options.merged, file);
  }

  /** Returns the arguments that run a command with the environment and user of the image, not with those of this process. */
  #within(words: readonly string[]): string[] {
    const { name: hostName, merged, namespace, image, environment } = this.#options;
    const user = image.user === 'node' ? `${nodeUser}:${nodeUser}` : image.user;
    const variables = Object.entries({ PATH: '/usr/local/bin:/usr/bin:/bin', ...image.environment, ...environment });
    const env = ['env', '-i', `--chdir=${image.directory}`, ...variables.map(([name, value]) => `${name}=${value}`)];
    const withHostName = ['unshare', '--uts', 'sh', '-c', 'hostname "$0" && exec "$@"', hostName];
    return ['ip', 'netns', 'exec', namespace, ...withHostName, 'chroot', `--userspec=${user}`, merged, ...env, ...words];
  }

  async remove(): Promise<void> {
    const { program } = this;
    program.signal('SIGKILL');
    await program.ended;
    await runSuccessfully('umount', ['--lazy', join(this.#options.merged, 'etc', 'hosts')]).catch(() => {});
    await unmount(this.#options.folder);
  }
}

function ip(...args: string[]): Promise<string> {
  return runSuccessfully('ip', args);
}
