import { expect, test, vi } from 'vitest';
import { createLeveledLogger, silentLogger } from '#platform';
import { quietAuditOutput } from './quiet-audit.ts';

test.each([
  { level: 'warn', event: 'login', principal: 'Broker:2', lines: 0 },
  { level: 'warn', event: 'change', principal: 'Broker:2', lines: 0 },
  { level: 'info', event: 'login', principal: 'Broker:2', lines: 1 },
  { level: 'warn', event: 'rejected-change', principal: 'Broker:2', lines: 1 },
  { level: 'warn', event: 'failed-login', principal: undefined, lines: 1 },
  { level: 'warn', event: 'denial', principal: 'User:alice', lines: 1 },
  { level: 'warn', event: 'change', principal: 'User:Broker:2', lines: 1 },
] as const)('at level $level, up prints $lines lines for a $event of $principal', ({ level, event, principal, lines }) => {
  const output = vi.fn();

  quietAuditOutput(output, createLeveledLogger(silentLogger, level))({ level: 'info', time: '', message: '', event, principal });

  expect(output).toHaveBeenCalledTimes(lines);
});
