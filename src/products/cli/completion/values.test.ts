import { expect, test } from 'vitest';
import { scramMechanisms } from '#admin';
import { settingsOwnerCodes } from '#client';
import { logLevels } from '#platform';
import { aclOperations } from '#security';
import { inputFormats } from '../records/inputs.ts';
import { outputFormats } from '../records/outputs.ts';
import { codecs } from '../records/produce-flags.ts';
import { supportedShells } from './scripts.ts';
import { allowedFirstArguments, allowedFlagValues } from './values.ts';

test('completion suggests the same flag values that the commands accept', () => {
  expect(allowedFlagValues).toMatchObject({
    '--compression': codecs,
    '--input': inputFormats,
    '--output': outputFormats,
    '-o': outputFormats,
    '--log-level': logLevels,
    '--mechanism': scramMechanisms,
    '--allow': ['all', ...aclOperations],
    '--deny': ['all', ...aclOperations],
  });
});

test('completion suggests the same arguments that the commands accept', () => {
  expect(allowedFirstArguments['completion']).toEqual(supportedShells);
  for (const command of ['describe', 'set', 'unset'])
    expect(allowedFirstArguments[`config ${command}`]).toEqual(Object.keys(settingsOwnerCodes));
});
