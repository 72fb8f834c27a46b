import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { mainFile, type Program } from '#cli/testing.ts';
import { SimulatedNetwork } from '../../support/namespaces.ts';

/** A service of a Compose file that runs Kafka. */
export interface Service {
  /** The name of the service, and other names of its container. The last one is its host name. */
  readonly names: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** Published ports, as in `29092:9092`. */
  readonly ports?: readonly string[];
  /** Mounted files by path. */
  readonly files?: Readonly<Record<string, string | Buffer>>;
  /** The paths of mounted volumes. */
  readonly volumes?: readonly string[];
}

/** A kafkajs client on the machine that runs Compose. It can also reach the containers by name. */
export interface Client {
  readonly address: string;
  readonly sasl?: { readonly mechanism: string; readonly username: string; readonly password: string };
  readonly ssl?: { readonly ca: string; readonly cert?: string; readonly key?: string };
  readonly isRejected?: boolean;
  /** Uses no other address than its own. */
  readonly onlyMetadata?: boolean;
}

/** The ENV lines of the Dockerfile. */
export function imageEnvironment(): Record<string, string> {
  const lines = readFileSync(join(import.meta.dirname, '../../../Dockerfile'), 'utf8').matchAll(/^ENV (KAFKA_\w+)=(.*)$/gm);
  return Object.fromEntries(Array.from(lines, ([, name, value]) => [name, value]));
}

const machine = 'machine';

/** The services of a Compose file, each with its own network, host name and files. They run `broker` as the image does. Needs root. */
export class RunningSetUp {
  readonly programs: Program[] = [];
  readonly #network: SimulatedNetwork;
  readonly #services: readonly Service[];
  readonly #folder: string;

  private constructor(network: SimulatedNetwork, services: readonly Service[], folder: string) {
    this.#network = network;
    this.#services = services;
    this.#folder = folder;
  }

  static async start(services: readonly Service[], folder: string): Promise<RunningSetUp> {
    const network = await SimulatedNetwork.create([...services.map(({ names }) => names[0]!), machine]);
    const running = new RunningSetUp(network, services, folder);
    for (const service of services) running.programs.push(running.#start(service, [mainFile, 'broker']));
    return running;
  }

  /** The directory of this machine that holds a volume. */
  volume(service: Service, path: string): string {
    return join(this.#folder, service.names[0]!, 'volumes', path);
  }

  /** @returns for each client, the ids of the brokers that it sees after it has produced and consumed a record, or its error */
  async serve(clients: readonly Client[], brokerCount: number): Promise<unknown[]> {
    await Promise.all(this.programs.map((program) => program.until('Kafka Server started', { timeoutMs: 90_000 })));
    const ports = this.#services.flatMap(({ names, ports = [] }) =>
      ports.map((pair) => pair.split(':').map(Number)).map(([published, port]) => ({ published, port, host: names[0] })),
    );
    const args = [join(import.meta.dirname, 'client.mjs'), JSON.stringify({ ports, clients, brokerCount })];
    const client = this.#start({ names: [machine], environment: {} }, args);
    await client.until('\n', { timeoutMs: 90_000 }).catch((error: Error) => {
      throw new Error([error.message, ...this.programs.map(({ errors }) => errors)].join('\n'));
    });
    return JSON.parse(client.output) as unknown[];
  }

  close(): Promise<void> {
    return this.#network.close();
  }

  /** Runs Node in an overlay over the files of this machine. The mounts end with the process. */
  #start(service: Service, args: readonly string[]): Program {
    const { names, environment, files, volumes = [] } = service;
    const [upper, work, root] = ['upper', 'work', 'root'].map((name) => join(this.#folder, names[0]!, name)) as [string, string, string];
    for (const path of [work, root, ...volumes.flatMap((path) => [join(upper, path), this.volume(service, path)])])
      mkdirSync(path, { recursive: true });
    const hosts = this.#services.map(({ names }) => `${this.#network.address(names[0]!)} ${names.join(' ')}\n`).join('');
    const ownHosts = `127.0.0.1 localhost${names[0] === machine ? ' host.docker.internal' : ''}\n${hosts}`;
    for (const [path, content] of Object.entries({ ...files, '/etc/hosts': ownHosts, '/etc/resolv.conf': '' })) {
      const target = volumes.some((volume) => path.startsWith(`${volume}/`)) ? this.volume(service, path) : join(upper, path);
      mkdirSync(dirname(target), { recursive: true });
      writeFileSync(target, content);
    }
    // The program may be on other file systems, which the overlay does not show.
    const shared = new Set(['/proc', '/dev', dirname(process.execPath), dirname(mainFile), join(import.meta.dirname, '../../..')]);
    const script = [
      `hostname ${names.at(-1)}`,
      `mount -t overlay overlay -o lowerdir=/,upperdir=${upper},workdir=${work} ${root}`,
      ...Array.from(shared, (path) => `mount --rbind -o X-mount.mkdir ${path} ${root}${path}`),
      // As in Docker, each container has its own /dev/shm. Its first broker claims the files of the health check there.
      `mount -t tmpfs shm ${root}/dev/shm`,
      ...volumes.map((path) => `mount --bind ${this.volume(service, path)} ${root}${path}`),
      `exec chroot ${root} env -i "$@"`,
    ].join('\n');
    const variables = Object.entries({ ...imageEnvironment(), ...environment }).map(([name, value]) => `${name}=${value}`);
    const command = ['--mount', '--uts', 'sh', '-ec', script, 'sh', ...variables, process.execPath, ...args];
    return this.#network.start(names[0]!, 'unshare', command);
  }
}
