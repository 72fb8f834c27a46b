/** The seed for tests with random input. .ci/run sets SEED, so that a run can be repeated. Otherwise each run has a new seed. */
export const testSeed = Number(process.env['SEED'] ?? Math.floor(Math.random() * 1_000_000));
