/** Loaded into a broker with --import. Its disk has a fault while a file of that name exists in the directory FAULTS. */
import fs from 'node:fs';
import { join } from 'node:path';
import { KafkaError } from '#protocol';
import { DamagedLogs } from '../../../src/engine/storage/repair/damaged-logs.ts';

const slowSyncMs = 200;
const has = (fault: 'slow' | 'no-repair') => fs.existsSync(join(process.env.FAULTS!, fault));

let isSlow = false;
setInterval(() => (isSlow = has('slow')), 100).unref();

// The journal syncs with O_DSYNC, so writes must be slow too.
for (const name of ['fdatasync', 'fsync', 'writev'] as const) {
  const original = fs[name] as (...args: unknown[]) => void;
  Reflect.set(fs, name, (...args: unknown[]) => (isSlow ? void setTimeout(original, slowSyncMs, ...args) : original(...args)));
}

const { repair } = DamagedLogs.prototype;
DamagedLogs.prototype.repair = function (...args) {
  return has('no-repair') ? Promise.reject(new KafkaError('KAFKA_STORAGE_ERROR', 'no room for the repair')) : repair.apply(this, args);
};
