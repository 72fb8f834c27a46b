import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The files of a memory cgroup in versions 1 and 2, and the line of /proc/self/cgroup with its path. */
const versions = [
  {
    line: /^\d+:memory:(.*)$/m,
    root: '/sys/fs/cgroup/memory',
    limit: 'memory.limit_in_bytes',
    swap: 'memory.swappiness',
    events: 'memory.oom_control',
  },
  { line: /^0::(.*)$/m, root: '/sys/fs/cgroup', limit: 'memory.max', swap: 'memory.swap.max', events: 'memory.events' },
];

/** A cgroup in which the kernel kills a process above a limit, as in a container. */
export class MemoryCgroup {
  readonly #directory: string;
  readonly #eventsFile: string;

  private constructor(directory: string, eventsFile: string) {
    this.#directory = directory;
    this.#eventsFile = eventsFile;
  }

  /**
   * Creates a cgroup inside the cgroup of this process, whose own limits still apply. This needs Linux, and usually root.
   * @returns undefined if this process cannot limit memory
   */
  static create(name: string, limitBytes: number): MemoryCgroup | undefined {
    const own = existsSync('/proc/self/cgroup') ? readFileSync('/proc/self/cgroup', 'utf8') : '';
    const version = versions.find(({ line }) => line.test(own));
    if (version === undefined) return undefined;
    const cgroup = new MemoryCgroup(join(version.root, version.line.exec(own)![1]!, name), version.events);
    try {
      mkdirSync(cgroup.#directory);
      // Only the kernel creates these files. They are missing if the cgroup has no memory controller.
      writeFileSync(join(cgroup.#directory, version.limit), String(limitBytes), { flag: 'r+' });
      if (existsSync(join(cgroup.#directory, version.swap))) writeFileSync(join(cgroup.#directory, version.swap), '0');
      return cgroup;
    } catch {
      cgroup.remove();
      return undefined;
    }
  }

  /** A command that runs its arguments in this cgroup, with the same process id. */
  get wrapper(): string[] {
    return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(this.#directory, 'cgroup.procs')];
  }

  /** True if the kernel has killed a process because of the limit. */
  get hasKilled(): boolean {
    return /^oom_kill [1-9]/m.test(readFileSync(join(this.#directory, this.#eventsFile), 'utf8'));
  }

  /** Removes the cgroup. Its process must have exited. */
  remove(): void {
    if (existsSync(this.#directory)) rmdirSync(this.#directory);
  }
}
