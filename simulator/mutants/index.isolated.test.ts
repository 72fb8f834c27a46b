import { expect, test } from 'vitest';
import { mutants } from './index.ts';

test.each(Object.keys(mutants))('the deliberate bug %s can be added to the code', (name) => {
  expect(() => mutants[name]!.plant()).not.toThrow();
});
