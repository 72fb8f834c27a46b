import type { Reporter, TestCase, TestModule } from 'vitest/node';

/** Longer than any hook may take. */
const defaultGraceMs = 10 * 60_000;

interface RunningFile {
  readonly module: TestModule;
  /** When the last test of the file ended, or when the file started. */
  progressMs: number;
  lastTest: string | undefined;
}

/**
 * Ends the test run if a test file blocks its process, for example with an endless loop. The timeouts of tests have no effect in this case,
 * so that the run would never end, and nobody would know why.
 */
export class BlockedFiles implements Reporter {
  readonly #running = new Map<string, RunningFile>();
  readonly #graceMs: number;
  readonly #endRun: (message: string) => void;
  #timer: NodeJS.Timeout | undefined;

  /** @param graceMs how long a file may exceed the longest timeout of its tests */
  constructor(graceMs = defaultGraceMs, endRun = endProcess) {
    this.#graceMs = graceMs;
    this.#endRun = endRun;
  }

  onTestRunStart(): void {
    this.#timer = setInterval(() => this.#findBlocked(), this.#graceMs / 20).unref();
  }

  onTestModuleQueued(module: TestModule): void {
    this.#running.set(module.id, { module, progressMs: performance.now(), lastTest: undefined });
  }

  /** Replaces the queued module, which never gets any tests. */
  onTestModuleCollected(module: TestModule): void {
    this.onTestModuleQueued(module);
  }

  onTestCaseResult({ module, fullName }: TestCase): void {
    const file = this.#running.get(module.id);
    if (file !== undefined) Object.assign(file, { progressMs: performance.now(), lastTest: fullName });
  }

  onTestModuleEnd(module: TestModule): void {
    this.#running.delete(module.id);
  }

  onTestRunEnd(): void {
    clearInterval(this.#timer);
  }

  #findBlocked(): void {
    for (const { module, progressMs, lastTest } of this.#running.values()) {
      const timeouts = [...module.children.allTests()].map(({ options }) => options.timeout ?? 0);
      if (performance.now() - progressMs < Math.max(0, ...timeouts) + this.#graceMs) continue;
      const position = lastTest === undefined ? 'no test has ended yet' : `the last test that ended was "${lastTest}"`;
      this.#endRun(`${module.relativeModuleId} blocks its process: ${position}. The test run ends, because it would wait forever.`);
    }
  }
}

/** Exits. Vitest's watchdog then kills the processes of the tests. */
function endProcess(message: string): void {
  process.stderr.write(`\n${message}\n`, () => process.exit(1));
}
