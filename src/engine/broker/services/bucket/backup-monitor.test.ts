import { expect, test } from 'vitest';
import { NetworkError } from '#platform';
import { buildRecordBatch } from '#protocol';
import { ordersId, TestBroker } from '../../testing.ts';
import { BackupMonitor } from './backup-monitor.ts';

test('without a restore point, a broker logs every five minutes its upload backlog and the time until its disk is full', async () => {
  const broker = await TestBroker.start();
  await broker.createTopic('orders', ordersId);
  const batch = () => buildRecordBatch({ records: [{ value: Buffer.alloc(10 * 1024) }] });
  await broker.appendCommitted(batch(), batch(), batch());
  broker.leader().log.uploaded = { endOffset: 2n, stableOffset: 2n };
  const { clock, configs, replicaManager, world } = broker;
  const startedAt = clock.monotonic();
  // The free space lasts for one hour.
  const readDisk = () => ({ totalBytes: 0, freeBytes: 3_600_000 - (clock.monotonic() - startedAt) });
  const monitor = new BackupMonitor({
    clock,
    configs,
    replicaManager,
    log: broker.platform.log,
    image: () => broker.image,
    cluster: () => ({ send: () => Promise.reject(new NetworkError('ECONNREFUSED', 'no controller')) }),
    logDirectory: { monitor: Object.defineProperty({}, 'status', { get: readDisk }) as never },
    location: 's3://backups/kafka',
    uploaderStatus: () => undefined,
    ownProblem: () => undefined,
    readBacklog: () => expect.unreachable(),
  });
  monitor.start();

  await world.run({ forMs: 60_000 });
  expect([monitor.summarize().state, monitor.findProblems()]).toEqual(['starting', []]);
  await world.run({ forMs: 400_000 });

  expect(monitor.findProblems()).toMatchObject([{ kind: 'backup-stale' }]);
  expect(JSON.stringify(broker.lines).match(/This broker has [^"]+/g)).toEqual([
    expect.stringMatching(/has 10.1 KiB to upload. At the recent rate, its disk is full in 58 min/),
    expect.stringMatching(/full in 53 min/),
  ]);
});
