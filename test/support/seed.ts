/** The seed for tests with random input. It is fixed, so that each run has the same result. `.ci/run --full` sets SEED to the date. */
export const testSeed = Number(process.env['SEED'] ?? 1);
