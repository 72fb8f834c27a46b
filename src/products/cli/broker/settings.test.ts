import { expect, test } from 'vitest';
import { memoryDisk } from '#platform';
import { parseProperties } from '#text';
import { readSettings } from './settings.ts';

function diskWithPropertiesFile(text: string) {
  const disk = memoryDisk();
  const file = disk.open('/server.properties', 'create');
  file.write([Buffer.from(text)], 0);
  file.close();
  return disk;
}

test('a properties file is parsed as by Properties.load in Java', () => {
  const text =
    '# a comment\r\n! another\n\na=1\n b : 2\nc 3\nd=x=y\nlong=one,\\\n   two\npath=C\\:\\\\data\ne\\=f=\\u00e9\nempty=\nalone\n';

  expect(Object.fromEntries(parseProperties(text))).toEqual({
    a: '1',
    b: '2',
    c: '3',
    d: 'x=y',
    long: 'one,two',
    path: 'C:\\data',
    'e=f': 'é',
    empty: '',
    alone: '',
  });
});

test('--config overrides the properties file, which overrides the environment', () => {
  const { properties } = readSettings(diskWithPropertiesFile('log.retention.ms=1\nnum.partitions=3'), {
    file: '/server.properties',
    flags: ['log.retention.ms=2'],
    environment: {
      settings: new Map([
        ['num.partitions', '7'],
        ['broker.rack', 'a'],
      ]),
      variables: new Map(),
      notes: [],
    },
  });

  expect(Object.fromEntries(properties)).toEqual({ 'log.retention.ms': '2', 'num.partitions': '3', 'broker.rack': 'a' });
});

test.each(['log.retention.ms', '=1', ''])('--config=%s is rejected, because it is not name=value', (flag) => {
  expect(() => readSettings(memoryDisk(), { flags: [flag] })).toThrow('not in the form name=value');
});

test('an error about a missing properties file contains its path', () => {
  expect(() => readSettings(memoryDisk(), { file: '/nowhere', flags: [] })).toThrow('--properties=/nowhere: cannot read the file (ENOENT)');
});

test('values with units are converted in flags and environment variables, and other values reach the broker unchanged', () => {
  const settings = new Map([
    ['log.segment.bytes', '1GiB'],
    ['plugin.timeout.ms', 'never'],
  ]);

  const merged = readSettings(memoryDisk(), {
    flags: ['log.retention.hours=7d'],
    environment: { settings, variables: new Map(), notes: [] },
  });

  expect(Object.fromEntries(merged.properties)).toEqual({
    'log.segment.bytes': '1073741824',
    'plugin.timeout.ms': 'never',
    'log.retention.hours': '168',
  });
});
