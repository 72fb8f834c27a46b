/** A setup file of Vitest: `MUTANT=NAME npx vitest run PATH` runs each test with that mutant. */
import { aroundEach } from 'vitest';
import { mutants } from './index.ts';
import { withMutant } from './mutant.ts';

const mutant = mutants[process.env['MUTANT']!];
if (mutant === undefined) throw new Error(`Set MUTANT to one of ${Object.keys(mutants).join(', ')}`);
aroundEach((runTest) => withMutant(mutant, runTest));
