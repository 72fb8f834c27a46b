import { expect, test } from 'vitest';
import { createLeveledLogger, silentLogger } from '#platform';
import type { AdminDependencies } from './dependencies.ts';
import { alterLogLevels, isForLoggers, listLoggers } from './log-levels.ts';

const [set, remove, append] = [0, 1, 2];

function createDependencies() {
  const log = createLeveledLogger(silentLogger, 'info');
  log.child({ part: 'raft' });
  return { nodeId: 1, log } as unknown as AdminDependencies;
}

function alter(
  dependencies: AdminDependencies,
  name: string,
  value: string | null,
  { operation = set!, broker = '1', validateOnly = false } = {},
) {
  const configs = [{ name, value, configOperation: operation }];
  const { responses } = alterLogLevels({ resources: [{ resourceType: 8, resourceName: broker, configs }], validateOnly }, dependencies);
  return responses[0]!.errorCode;
}

test('a log level changes immediately, and can be removed', () => {
  const dependencies = createDependencies();

  expect(alter(dependencies, 'raft', 'TRACE')).toBe('NONE');
  expect(alter(dependencies, 'root', 'OFF')).toBe('NONE');
  expect(alter(dependencies, 'root', 'WARN', { validateOnly: true })).toBe('NONE');
  expect(listLoggers(dependencies.log)).toEqual([
    ['root', 'OFF'],
    ['raft', 'DEBUG'],
  ]);
  expect(alter(dependencies, 'raft', null, { operation: remove! })).toBe('NONE');
  expect(listLoggers(dependencies.log)[1]).toEqual(['raft', 'OFF']);
});

test.each([
  { change: ['rafts', 'INFO'], error: 'INVALID_CONFIG' },
  { change: ['raft', 'LOUD'], error: 'INVALID_CONFIG' },
  { change: ['raft', null], error: 'INVALID_CONFIG' },
  { change: ['raft', 'INFO'], options: { broker: '2' }, error: 'INVALID_REQUEST' },
  { change: ['raft', 'INFO'], options: { operation: append! }, error: 'INVALID_REQUEST' },
  { change: ['root', null], options: { operation: remove! }, error: 'INVALID_REQUEST' },
] as const)('the change $change with $options is rejected', ({ change: [name, value], error, ...rest }) => {
  const dependencies = createDependencies();

  expect(alter(dependencies, name, value, 'options' in rest ? rest.options : {})).toBe(error);
  expect(listLoggers(dependencies.log)).toEqual([
    ['root', 'INFO'],
    ['raft', 'INFO'],
  ]);
});

test('the receiving broker handles a config change itself only if all changes are to log levels', () => {
  const resource = (resourceType: number) => ({ resourceType, resourceName: '1', configs: [] });

  expect(isForLoggers({ resources: [resource(8)], validateOnly: false })).toBe(true);
  expect(isForLoggers({ resources: [resource(8), resource(4)], validateOnly: false })).toBe(false);
});
