import type { Reporter, TestSpecification, Vitest } from 'vitest/node';

const maxLines = 20;

/** Prints how many test files have ended, in at most 20 lines. Works without a terminal, because it never redraws a line. */
export class Progress implements Reporter {
  #logger!: Vitest['logger'];
  #files = 0;
  #ended = 0;

  onInit({ logger }: Vitest): void {
    this.#logger = logger;
  }

  onTestRunStart({ length }: readonly TestSpecification[]): void {
    this.#files = length;
    this.#ended = 0;
  }

  onTestModuleEnd(): void {
    if (++this.#ended % Math.ceil(this.#files / maxLines) === 0) this.#logger.log(` ${this.#ended} of ${this.#files} files have run`);
  }
}
