/** The explorer: runs a test once for each fault that Kafka may cause, and reports the bugs of the tested service. */
export {
  type Exploration,
  ExploreError,
  type ExploreOptions,
  type ExploreRun,
  type FailedVerdict,
  type FaultKind,
  type Service,
} from './api.ts';
export { Explorer, type Front } from './explorer.ts';
export { faultKinds } from './faults/fault-table.ts';
export { roleOfTopic } from './patterns.ts';
export type { Run } from './run/run.ts';
