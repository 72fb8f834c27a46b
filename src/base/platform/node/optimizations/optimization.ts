/** Optimizations with native code or with internals of Node and V8. This file has no imports, because protocol/ needs it too. */

/** The environment variable that turns off all optimizations. Child processes and threads inherit it. */
const switchVariable = 'KAFKA_LITE_NO_TRICKS';

/** The reason why an optimization is not active. */
export type Obstacle =
  | `${typeof switchVariable} is set`
  | 'NODE_DISABLE_COMPILE_CACHE is set'
  | 'no private temporary directory'
  | 'not for this system'
  | 'optional package not loaded'
  | 'unlisted V8 version'
  | 'probe failed';

/** Bun and Deno report a version of V8, and imitate some private fields of Node, but not their meaning. */
export const isNode = process.versions['bun'] === undefined && process.versions['deno'] === undefined;

/** An optimization with a public fallback. It is probed once, on first use. List each one in cli/doctor/optimizations-finding.ts. */
export class Optimization {
  readonly #probe: () => Obstacle | undefined;
  #result: { readonly obstacle: Obstacle | undefined } | undefined;

  /** @param probe returns undefined if the optimization works. It does not run if the optimizations are turned off, and may throw */
  constructor(probe: () => Obstacle | undefined = () => undefined) {
    this.#probe = probe;
  }

  get isActive(): boolean {
    return this.obstacle === undefined;
  }

  get obstacle(): Obstacle | undefined {
    return (this.#result ??= { obstacle: this.#findObstacle() }).obstacle;
  }

  #findObstacle(): Obstacle | undefined {
    if (!/^(|0|false)$/i.test(process.env[switchVariable] ?? '')) return `${switchVariable} is set`;
    try {
      return this.#probe();
    } catch {
      return 'probe failed';
    }
  }
}
