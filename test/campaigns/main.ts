import { runNamedProgram } from '../support/named-programs.ts';
import { campaigns } from './campaigns.ts';

runNamedProgram('campaign', campaigns);
