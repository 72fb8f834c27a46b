import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { mainFile, type Program } from '#cli/testing.ts';
import { quoteForShell } from '#util';
import { type Image, imitateImage, mountOver, unmount } from '../../support/dockerfile.ts';
import { SimulatedNetwork } from '../../support/namespaces.ts';
import type { Pod } from './objects.ts';

const repository = join(import.meta.dirname, '..', '..', '..');
const subnet = '10.213.37';
const hostsFileBytes = 8192;

/** The address of this machine in the network of the pods. */
export const nodeAddress = `${subnet}.254`;

export interface ContainerOptions {
  readonly pod: Pod;
  readonly args: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
  /** The directory of each volume on this machine, by name. */
  readonly volumes: ReadonlyMap<string, string>;
}

export interface RunningContainer {
  readonly address: string;
  readonly program: Program;
  /** The start of a command that runs its remaining words in the container. */
  readonly exec: readonly [string, ...string[]];
}

/**
 * Stands in for a container runtime. A container has its own address and mounts, the user of its pod, and no capabilities. The image has
 * the entry point and variables of the Dockerfile, and the program of this test run. The campaign `docker` tests the real build.
 */
export class Runtime {
  readonly #folder: string;
  /** Network namespaces without a container. A new container takes the oldest, so a pod returns with another address. */
  readonly #free = Array.from({ length: 12 }, (_, index) => `pod${index}`);
  #network: SimulatedNetwork | undefined;
  #image!: Image;
  #root!: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  async start(): Promise<void> {
    this.#image = imitateImage(this.#folder);
    const { layer } = this.#image;
    const files = {
      dist: dirname(mainFile),
      docker: join(repository, 'deploy/docker'),
      'package.json': join(repository, 'package.json'),
      'kafka-lite-cluster': join(repository, 'kafka-lite-cluster'),
    };
    for (const [name, source] of Object.entries(files)) cpSync(source, join(layer, 'opt/kafka-lite-cluster', name), { recursive: true });
    symlinkSync('/opt/kafka-lite-cluster/kafka-lite-cluster', join(layer, 'usr/local/bin/kafka-lite-cluster'));
    this.#root = await mountOver(dirname(layer));
    writeFileSync(this.#hostsFile, '');
    this.#network = await SimulatedNetwork.create(this.#free, subnet);
    await this.#network.connectThisMachine();
  }

  /** Sets the names that all containers can resolve. The file keeps its size, so that no reader finds it empty. */
  setHosts(lines: readonly string[]): void {
    writeFileSync(this.#hostsFile, ['127.0.0.1 localhost', ...lines].join('\n').padEnd(hostsFileBytes, '\n'), { flag: 'r+' });
  }

  run({ pod, args, variables, volumes }: ContainerOptions): RunningContainer {
    const [root, image] = [this.#root, this.#image];
    const [{ volumeMounts, securityContext }] = pod.spec.containers;
    const { runAsUser, runAsGroup, fsGroup } = pod.spec.securityContext;
    for (const { mountPath } of volumeMounts) mkdirSync(join(root, mountPath), { recursive: true });
    const environment = Object.entries({ PATH: '/usr/local/bin:/usr/bin:/bin', ...image.environment, ...variables });
    const within = [
      ...['chroot', root, 'setpriv', `--reuid=${runAsUser}`, `--regid=${runAsGroup}`, `--groups=${fsGroup}`],
      ...['--no-new-privs', '--bounding-set=-all', 'env', '-i', ...environment.map(([name, value]) => `${name}=${value}`)],
    ];
    const steps = [
      ['hostname', pod.metadata.name],
      ['mount', '-t', 'tmpfs', 'shm', join(root, 'dev/shm')],
      ['mount', '--bind', this.#hostsFile, join(root, 'etc/hosts')],
      ...volumeMounts.map(({ name, mountPath, readOnly }) => ['mount', '-B', readOnly ? '-r' : '-w', volumes.get(name)!, root + mountPath]),
      ...(securityContext.readOnlyRootFilesystem ? [['mount', '-o', 'remount,bind,ro', root]] : []),
      ['exec', ...within, ...image.entrypoint, ...args],
    ];
    const script = steps.map((words) => words.map((word) => quoteForShell(word)).join(' ')).join('\n');
    const slot = this.#free.shift()!;
    const program = this.#network!.start(slot, 'unshare', ['--mount', '--uts', 'sh', '-ec', script]);
    // The end of the first process ends all processes of a container.
    void program.ended.then(() => this.#network!.kill(slot)).then(() => this.#free.push(slot));
    const exec = ['nsenter', `--target=${program.process.pid}`, '--mount', '--net', '--uts', ...within] as const;
    return { address: this.#network!.address(slot), program, exec };
  }

  async stop(): Promise<void> {
    await this.#network?.close();
    if (this.#root !== undefined) await unmount(dirname(this.#image.layer));
  }

  get #hostsFile(): string {
    return join(this.#folder, 'hosts');
  }
}
