/** Everything that explore/ may use of embed/. No file behind these exports imports explore/, so the two form no cycle. */
export { OptionError } from './arguments/option-error.ts';
export type { DirectCluster } from './brokers/direct-cluster.ts';
export type { RunControl } from './brokers/run-control.ts';
export { createErrorResponse } from './faults/error-response.ts';
export type { FaultInjector } from './faults/fault-injector.ts';
export { explainLag, findObstacle } from './operations/groups/group-progress.ts';
export { describeAllGroups, removeMembers } from './operations/groups/groups.ts';
export type { RecordProducer } from './operations/records/produce-records.ts';
export { readRecords } from './operations/records/read-records.ts';
export { untilSameMetadata } from './operations/reset/apply-set-up.ts';
export type { ResetParts } from './operations/reset/reset.ts';
export { leaderOf } from './operations/topics/emptied-topics.ts';
export { replaceTopics } from './operations/topics/topics.ts';
export { untilAllMarkersWritten } from './operations/waits/ending-transactions.ts';
export { warn } from './options/warn.ts';
export type { PlacedRecords, ProducedRecord, ProduceRecord, ReadRecord } from './record.ts';
