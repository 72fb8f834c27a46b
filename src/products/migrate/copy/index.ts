/** Copies a topic and the offsets of its groups between running clusters. */
export { copyRecords, findOrCreateTarget, type StartedCopy, startCopy } from './copy-topic.ts';
