import { parseSetting } from '#text';
import { HttpProblem, quote } from '../errors/problem.ts';

/** Converts the value of a setting or quota to the text that Kafka expects, without a unit. @throws HttpProblem 400 for a wrong unit */
export function settingToText(name: string, given: string | number | boolean): string {
  const { value, problem } = parseSetting(name, String(given));
  if (problem !== undefined) throw new HttpProblem(400, 'INVALID_CONFIG', `${quote(value)} is invalid for ${name}: it ${problem}.`);
  return value;
}
