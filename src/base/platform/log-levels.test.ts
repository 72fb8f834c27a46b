import { expect, test } from 'vitest';
import type { Logger } from './log.ts';
import { createLeveledLogger, levelsOf } from './log-levels.ts';

function createLogger() {
  const lines: string[] = [];
  const write = (fields: object, message: string) => void lines.push(`${message} ${JSON.stringify(fields)}`);
  const output: Logger = { debug: write, info: write, warn: write, error: write, child: () => output };
  return { log: createLeveledLogger(output, 'info'), lines };
}

test('a component uses the root log level until its own log level is set', () => {
  const { log, lines } = createLogger();
  const levels = levelsOf(log)!;
  const raft = log.child({ broker: 1 }).child({ part: 'raft' });
  const vote = raft.child({ epoch: 7 });

  vote.debug({}, 'hidden');
  levels.set('raft', 'debug');
  vote.debug({ from: 2 }, 'vote');
  log.debug({}, 'hidden');
  levels.root = 'silent';
  log.error({}, 'hidden');
  levels.set('raft', undefined);
  vote.error({}, 'hidden');

  expect(lines).toEqual(['vote {"broker":1,"part":"raft","epoch":7,"from":2}']);
  expect(levels.parts).toEqual(['raft']);
});
