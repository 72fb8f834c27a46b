import { expect, test } from 'vitest';
import type { Disk } from '#platform';
import { simulatedPlatform } from '#simulated';
import { StoppedQuorum } from './stopped-quorum.ts';
import { startThreeBrokers, type TestHosts } from './testing.ts';

const names = ['b1', 'b2', 'b3'];

/**
 * Makes the disks of all hosts accessible on one host, for example as /b1/data. After a power failure, this host can no longer change them.
 */
function sharedDisk(hosts: TestHosts): Disk {
  const disks = new Map(names.map((name) => [name, hosts.world.node(name).disk]));
  const methodOf = (method: keyof Disk) =>
    ((path: string, ...others: never[]) => {
      const [, name, rest = '/'] = /^\/(b\d)?(\/.*)?$/.exec(path)!;
      // Opening a directory also syncs its parents.
      if (name === undefined) return Promise.resolve();
      const disk = disks.get(name)!;
      const passed = others.map((value: unknown) => (method === 'rename' ? (value as string).slice(3) : value));
      return (disk[method] as (...args: unknown[]) => unknown).call(disk, rest, ...passed);
    }) as never;
  return new Proxy({} as Disk, { get: (_, method) => methodOf(method as keyof Disk) });
}

async function openStopped(hosts: TestHosts, order = names): Promise<StoppedQuorum> {
  const platform = { ...simulatedPlatform(hosts.world, 'tool'), disk: sharedDisk(hosts) };
  return hosts.world.finish(StoppedQuorum.open({ platform, directories: order.map((name) => `/${name}/data`) }));
}

const newAddress = (id: number) => ({ host: `b${id}`, port: 9092 });

test('records that are appended to a stopped quorum are committed when its brokers start', async () => {
  const hosts = await startThreeBrokers(41);
  await hosts.commit('a');
  for (const name of names) hosts.kill(name);

  const quorum = await openStopped(hosts);
  await hosts.world.finish(quorum.change(newAddress, [Buffer.from('moved')]));
  await hosts.world.finish(quorum.close());
  for (const name of names) await hosts.start(name);
  await hosts.commit('b');

  for (const { committed } of hosts.brokers.values()) expect(committed).toEqual(['a', 'moved', 'b']);
});

test.each(['first', 'last'])('a stopped quorum can be changed if its %s directory has a snapshot and an empty log', async (place) => {
  const hosts = await startThreeBrokers(43);
  const follower = await hosts.replaceLogWithSnapshot();
  for (const name of names) hosts.kill(name);
  const others = names.filter((name) => name !== follower);

  const quorum = await openStopped(hosts, place === 'first' ? [follower, ...others] : [...others, follower]);
  await hosts.world.finish(quorum.change(newAddress, [Buffer.from('moved')]));
  await hosts.world.finish(quorum.close());
  for (const name of names) await hosts.start(name);
  await hosts.commit('b');

  for (const { committed } of hosts.brokers.values()) expect(committed).toEqual(['x', 'y', 'z', 'moved', 'b']);
});

test('a stopped quorum is refused if a log diverges below the start of the others, until the cluster has run (R3)', async () => {
  const hosts = await startThreeBrokers(44);
  await hosts.commit('a');
  const [former, followers] = [await hosts.leaderName(), hosts.followers];
  for (const name of followers) hosts.kill(name);
  for (let count = 0; count < 10; count++) hosts.leader!.append('uncommitted');
  await hosts.world.run({ forMs: 100 });
  hosts.kill(former);
  for (const name of followers) await hosts.start(name);
  await hosts.commitWithSnapshots(['x', 'y', 'z']);
  for (const name of followers) hosts.kill(name);

  await expect(openStopped(hosts)).rejects.toThrow('lags far behind. Start the cluster');

  for (const name of names) await hosts.start(name);
  await hosts.commit('b');
  for (const name of names) hosts.kill(name);
  await hosts.world.finish((await openStopped(hosts)).close());
});

test('if a change to a stopped quorum is interrupted at any time, the brokers start, and their logs are identical (R3)', async () => {
  const outcomes = new Set<string>();
  for (let afterMs = 0; afterMs < 60; afterMs += 4) {
    const hosts = await startThreeBrokers(42);
    await hosts.commit('a');
    for (const name of names) hosts.kill(name);
    const quorum = await openStopped(hosts);

    const change = quorum.change(newAddress, [Buffer.from('moved')]);
    change.catch(() => {});
    await hosts.world.run({ forMs: afterMs });
    for (const name of names) hosts.cutPower(name);
    // Without b1, whose log is changed first, the others elect a leader that may not know the change.
    for (const name of ['b2', 'b3']) await hosts.start(name);
    await hosts.commit('b');
    await hosts.start('b1');
    await hosts.commit('c');

    const [first, ...others] = [...hosts.brokers.values()].map(({ committed }) => committed.join());
    expect(others, `interrupted after ${afterMs} ms`).toEqual([first, first]);
    outcomes.add(first!);
  }
  // The interruptions cover both outcomes.
  expect([...outcomes].sort()).toEqual(['a,b,c', 'a,moved,b,c']);
}, 60_000);
