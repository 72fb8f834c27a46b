import { expect, onTestFinished, test } from 'vitest';
import { mainFile, Program } from '#cli/testing.ts';
import { freePorts } from '../support/ports.ts';

const reporter = new URL('../support/report-loaded-code.ts', import.meta.url).href;

test('the first HTTP request loads its code in steps, and no event loop iteration compiles 40% of that code or more', async () => {
  const [port] = await freePorts(1);
  const broker = new Program(process.execPath, ['--import', reporter, mainFile, 'broker', '--id=1', `--port=${port}`, '--memory']);
  onTestFinished(() => broker.signal('SIGKILL'));
  await broker.until('running on');

  const { status } = await fetch(`http://localhost:${port}/v1/topics`);
  broker.signal('SIGTERM');
  await broker.ended;

  const afterStart = broker.output.slice(broker.output.indexOf('running on'));
  const turns = [...afterStart.matchAll(/compiled (\d+) characters/g)].map(([, characters]) => Number(characters));
  const total = turns.reduce((sum, characters) => sum + characters, 0);
  expect(status).toBe(200);
  expect(total).toBeGreaterThan(0);
  // The largest file is Fastify, with a third of the code.
  expect(Math.max(...turns) / total).toBeLessThan(0.4);
});
