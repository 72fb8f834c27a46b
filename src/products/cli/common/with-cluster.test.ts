import { expect, test } from 'vitest';
import { KafkaError } from '#protocol';
import { CliError } from '../cli-error.ts';
import { asCliError } from './with-cluster.ts';

test.each(['PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH'] as const)(
  'if a topic copy fails with %s, the error message says that another process has taken over the copy',
  (name) => {
    const error = asCliError(new KafkaError(name, 'transactional id copy-of-orders has producer epoch 4, not 3')) as CliError;

    expect(error).toBeInstanceOf(CliError);
    expect(error.message).toContain('Another process has started with the same name');
  },
);
