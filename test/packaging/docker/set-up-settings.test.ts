import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readContainer } from '#cli/broker/testing.ts';
import { imageVolumes } from '#container/data-directory.ts';
import { type Service, setUps } from './set-ups.ts';

const dockerfile = readFileSync(join(import.meta.dirname, '../../../Dockerfile'), 'utf8');
const imageEnvironment = Object.fromEntries(
  Array.from(dockerfile.matchAll(/^ENV (KAFKA_\w+)=(.*)$/gm), ([, name, value]) => [name, value]),
);

// A container without `hostname:` has a random host name.
const read = ({ environment, files, volumes }: Service) =>
  readContainer({ ...imageEnvironment, ...environment }, { hostName: '5f3a9c01d2e4', files, volumes });

test('the broker knows the volumes that the Dockerfile declares', () => {
  expect(dockerfile.match(/^VOLUME .*/gm)).toEqual([`VOLUME ${imageVolumes.join(' ')}`]);
});

test('the Dockerfile sets no Kafka setting, and does not choose to run the broker without security', () => {
  expect(imageEnvironment).toEqual({ KAFKA_LITE_CONTAINER: 'true' });
});

test.for(setUps.filter(({ refusals }) => refusals === undefined))('the settings are complete: $name', async (setUp) => {
  const { services, brokers = [1], data = '/data' } = setUp;

  const nodes = await Promise.all(services.map(read));

  const isBroker = ({ properties }: (typeof nodes)[number]) => properties.get('process.roles') !== 'controller';
  expect(nodes.filter(isBroker).map(({ id }) => id)).toEqual(brokers);
  expect(nodes[0]!.directory).toBe(data);
  expect(nodes.flatMap(({ notes }) => notes).filter((note) => note.includes('unknown'))).toEqual([]);
  for (const [index, { port, moreListeners }] of nodes.entries()) {
    const targets = services[index]!.ports!.map((pair) => Number(pair.split(':')[1]));
    expect([port, ...moreListeners.map((listener) => listener.port)]).toEqual(expect.arrayContaining(targets));
  }
});

test.for(setUps.filter(({ refusals }) => refusals !== undefined))(
  'each service refuses to start with the expected error: $name',
  async ({ services, refusals }) => {
    const messages = await Promise.all(services.map((service) => read(service).catch((error: Error) => error.message)));

    expect(messages).toEqual(refusals!.map((text) => expect.stringContaining(text)));
  },
);
