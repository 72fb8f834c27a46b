import assert from 'node:assert';
import { join } from 'node:path';
import { run } from '../../support/processes.ts';
import { findPython, pythonClients } from '../services/python/run.ts';
import type { Attempt, Verdict } from './examples.ts';

const timeoutMs = 600_000;

/** Explores a service in a new process, with Node or with pytest. @throws with the output, if there is no verdict */
export async function exploreInProcess(attempt: Attempt): Promise<Verdict> {
  const { stdout, stderr } = await (pythonClients.includes(attempt.example.client) ? runPytest(attempt) : runNode(attempt));
  const verdict = /^verdict: (.*)$/m.exec(stdout)?.[1];
  assert(verdict, `There is no verdict.\n${stdout}\n${stderr}`);
  return JSON.parse(verdict);
}

function runNode(attempt: Attempt) {
  const env = { KAFKAJS_LOG_LEVEL: 'nothing' };
  return run(process.execPath, [join(import.meta.dirname, 'node', 'program.ts'), JSON.stringify(attempt)], { env, timeoutMs });
}

function runPytest(attempt: Attempt) {
  const plugins = ['-p', 'checkout', '-p', 'no:cacheprovider', '--disable-plugin-autoload'];
  return run(findPython(), ['-B', '-m', 'pytest', '-q', '--tb=short', ...plugins, '-o', `kafka_brokers=${attempt.example.brokers ?? 1}`], {
    cwd: join(import.meta.dirname, 'python'),
    env: {
      NODE: process.execPath,
      PYTHONPATH: join(import.meta.dirname, '..', 'services', 'python'),
      ATTEMPT: JSON.stringify(attempt),
      KAFKA_FAULT: attempt.fault ?? '',
    },
    timeoutMs,
  });
}
