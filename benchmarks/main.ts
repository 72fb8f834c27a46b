import { runNamedProgram } from '../test/support/named-programs.ts';
import { benchmarks } from './benchmarks.ts';

runNamedProgram('benchmark', benchmarks);
