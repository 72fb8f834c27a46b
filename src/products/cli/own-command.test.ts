import { expect, onTestFinished, test } from 'vitest';
import { forgetInvocation, nameTypedCommand, rememberInvocation, typedCommand } from './own-command.ts';
import { createProgram } from './program.ts';

test.each([
  { script: '/clone/kafka-lite-cluster', npm: undefined, expected: './kafka-lite-cluster' },
  { script: '/clone/src/main.ts', npm: 'start', expected: './kafka-lite-cluster' },
  { script: '/clone/node_modules/.bin/kafka-lite-cluster', npm: 'exec', expected: 'npx kafka-lite-cluster' },
  { script: '/usr/bin/kafka-lite-cluster', npm: undefined, expected: 'kafka-lite-cluster' },
])('if $script runs in /clone (npm command: $npm), messages suggest the command $expected', ({ script, npm, expected }) => {
  expect(typedCommand(script, '/clone', { npm_command: npm })).toBe(expected);
});

test('commands in a message use the program name that the user typed, but paths and package names stay unchanged', () => {
  const message =
    'Usage: kafka-lite-cluster [options]. Run `kafka-lite-cluster up`, or: kafka-lite-cluster topic list. See ./kafka-lite-cluster up, npx kafka-lite-cluster up and npm i kafka-lite-cluster.';

  expect(nameTypedCommand(message, 'npx kafka-lite-cluster')).toBe(
    'Usage: npx kafka-lite-cluster [options]. Run `npx kafka-lite-cluster up`, or: npx kafka-lite-cluster topic list. See ./kafka-lite-cluster up, npx kafka-lite-cluster up and npm i kafka-lite-cluster.',
  );
});

test.each([
  ['doctor -b a:1', 'cluster retire 3 --bootstrap-server=HOST:PORT`.', 'cluster retire 3 --bootstrap-server=a:1`.'],
  [
    'doctor --bootstrap-server=a:1',
    "group describe 'a. b  `c`'. Then wait.",
    "group describe 'a. b  `c`' --bootstrap-server=a:1. Then wait.",
  ],
  ['doctor --bootstrap-server=a:1', 'topic list -b b:2', 'topic list -b b:2'],
  ['produce t --bootstrap-server=a:1', 'produce t < FILE', 'produce t --bootstrap-server=a:1 < FILE'],
  ['up --port=9092 -- test -b x', 'cluster retire 3', 'cluster retire 3 --bootstrap-server=HOST:PORT'],
  ['restore --bucket=b --data=d --id=1', 'restore --bucket=b --id=2', 'restore --bucket=b --id=2'],
  ['topic delete -b a:1 --help', 'topic delete orders', 'topic delete orders'],
])('after "%s", the advice "%s" becomes "%s"', (typed, advice, expected) => {
  rememberInvocation(
    createProgram(undefined, () => {}),
    typed.split(' '),
  );
  onTestFinished(forgetInvocation);

  expect(nameTypedCommand(`kafka-lite-cluster ${advice}`, 'program')).toBe(`program ${expected}`);
});
