import { goProgram, pythonProgram } from '../../compatibility/clients/programs.ts';
import { reportSkipped } from '../ci-notes.ts';
import type { ProducerKind } from './steady-writer.ts';

/** Returns aiokafka and sarama with default settings: acks=1, and retries without idempotence. Reports a missing client as skipped. */
export function acksOneProducers(): ProducerKind[] {
  const programs = { aiokafka: pythonProgram('aiokafka', 'aiokafka_plain.py'), sarama: goProgram('sarama', 'saramaPlain') };
  return Object.entries(programs).flatMap(([name, program]) => {
    if (program !== undefined) return [{ program, isIdempotent: false }];
    reportSkipped(`the producer of ${name}. Run npm run test:install -- python go.`);
    return [];
  });
}
