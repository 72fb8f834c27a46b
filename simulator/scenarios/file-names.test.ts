import { expect } from 'vitest';
import { copyFiles, writeFile } from '../data-files.ts';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

const valuesOf = async (cluster: ScenarioCluster, topic: string) => (await cluster.readAll(topic)).records.map(({ value }) => value);
const hasLogged = (cluster: ScenarioCluster, text: string) => cluster.timeline.lines.some((line) => line.includes(text));

scenario(
  'a name that differs only in case is refused until the other topic is deleted',
  { brokers: 1, disks: ['windows'] },
  async (cluster) => {
    await cluster.createTopic('Orders');
    await cluster.produce('Orders', 'idempotent-1:0:old');

    expect(await cluster.autoCreateTopic('orders')).toBe('INVALID_TOPIC_EXCEPTION');
    expect(hasLogged(cluster, "the broker's disk ignores case")).toBe(true);
    expect(await cluster.autoCreateTopic('con.x')).toBe('INVALID_TOPIC_EXCEPTION');
    // A virus scanner keeps the directory open for about two seconds.
    cluster.world.node('broker-1').disk.failNext('rename', 'EPERM', { path: 'Orders-0', times: 45 });
    await cluster.deleteTopic('Orders');
    expect(await cluster.autoCreateTopic('orders')).toBe('NONE');
    await cluster.produce('orders', 'idempotent-1:1:new');

    cluster.cutPower('broker-1');
    cluster.start('broker-1');
    expect(await valuesOf(cluster, 'orders')).toEqual(['idempotent-1:1:new']);
  },
);

scenario(
  'a broker that was down removes Orders-0 before it creates orders-0',
  { brokers: 3, disks: ['macos', 'macos', 'macos'], seeds: 1 },
  async (cluster) => {
    await cluster.createTopic('Orders');
    await cluster.produce('Orders', 'idempotent-1:0:old');
    cluster.crash('broker-3');

    await cluster.deleteTopic('Orders');
    await cluster.createTopic('orders');
    await cluster.produce('orders', 'idempotent-1:1:new');
    cluster.start('broker-3');

    await cluster.waitUntil(() => cluster.partitionImage('orders').isr.length === 3);
    expect(hasLogged(cluster, 'cannot store')).toBe(false);
  },
);

scenario(
  'if only the controller tells two names apart, the second replica on macOS is offline until the first is deleted',
  { brokers: 3, disks: ['linux', 'linux', 'macos'], seeds: 1 },
  async (cluster) => {
    while (cluster.cluster.controller === 'broker-3') {
      cluster.crash('broker-3');
      await cluster.waitUntil(() => cluster.cluster.controller !== undefined);
      cluster.start('broker-3');
      await cluster.waitUntilReady();
    }
    await cluster.createTopic('Orders');
    await cluster.createTopic('orders');
    await cluster.produce('Orders', 'idempotent-1:0:upper');
    await cluster.produce('orders', 'idempotent-1:1:lower');

    expect(hasLogged(cluster, 'cannot store orders-0, because the disk of /data ignores case, and already has Orders-0')).toBe(true);
    expect(cluster.partitionImage('orders').isr.toSorted()).toEqual([1, 2]);
    expect(cluster.replicaOn('broker-3', 'Orders').log.logEndOffset).toBe(1n);
    await cluster.deleteTopic('Orders');
    await cluster.waitUntil(() => cluster.partitionImage('orders').isr.length === 3);
  },
);

scenario(
  'directories that a copy from Linux has merged are neither served nor deleted',
  { brokers: 1, seeds: 1, mayLose: true, cannotRecover: true },
  async (cluster) => {
    for (const name of ['Orders', 'orders']) {
      await cluster.createTopic(name);
      await cluster.produce(name, `idempotent-1:0:${name}`);
    }
    const node = cluster.world.node('broker-1');
    await cluster.waitFor(cluster.cluster.stop('broker-1'));
    const files = copyFiles(node.disk);
    node.replaceDisk('macos');
    for (const [path, content] of files) writeFile(node.disk, path, content);

    cluster.start('broker-1');

    await cluster.waitUntil(() => cluster.cluster.latestImage !== undefined && hasLogged(cluster, 'Orders-0 has the topic id of orders'));
    await cluster.waitUntil(() => cluster.leaderOf('Orders') === '' && cluster.leaderOf('orders') === '');
    await cluster.deleteTopic('orders');
    await cluster.waitUntil(() => node.disk.files().some(({ path, size }) => /Orders-0\.\w+-stray\/0+\.log$/.test(path) && size > 0));
  },
);
