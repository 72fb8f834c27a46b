export { type CheckerResult, check, runCheckers } from './checkers.ts';
export { History, loadHistory, type PendingSend, type StreamReader } from './history.ts';
export { replayShareGroup } from './share-group.ts';
