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

/**
 * Whether the runtime is Node itself. Bun and Deno also report a V8 version. They imitate some private fields of Node, but these fields
 * behave differently there.
 */
export const isNode = process.versions['bun'] === undefined && process.versions['deno'] === undefined;

/**
 * An optimization that has a fallback based on public APIs. A probe checks once, on first use, whether the optimization works. List each
 * optimization in cli/doctor/optimizations-finding.ts.
 */
export class Optimization {
  readonly #probe: () => Obstacle | undefined;
  #result: { readonly obstacle: Obstacle | undefined } | undefined;

  /**
   * @param probe returns undefined if the optimization works, and otherwise the reason. The probe may throw. It is not called if
   * optimizations are turned off
   */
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
