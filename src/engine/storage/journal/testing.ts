/** Test helpers for the journal. */
import type { PartitionLog } from '../index.ts';
import { batchOf, contentOf, createLog, openDirectory, type World } from '../testing.ts';

export const producer = { leaderEpoch: 0, origin: 'client' } as const;

/** Appends a record and waits until it is on disk. */
export async function produce(log: PartitionLog, text: string): Promise<void> {
  log.append(batchOf([text]), producer);
  await log.flush();
}

/** Appends a record and fsyncs the log's own files. Does not commit the journal. */
export async function produceAndSync(log: PartitionLog, text: string): Promise<void> {
  log.append(batchOf([text]), producer);
  await log.syncFiles();
}

/** Creates a log whose directory and first record are fsynced. All later records are durable only in the journal. */
export async function journaledLog(world: World) {
  const created = await createLog(world);
  await produceAndSync(created.log, 'first');
  return created;
}

export async function contentAfterPowerFailure(world: World): Promise<string[]> {
  world.disk = world.disk.crash('strict');
  const directory = await openDirectory(world);
  return contentOf(directory.partition('orders', 0)!);
}

/** Delays the fsyncs of all files that are opened from now on, and whose path contains `path`. */
export function delaySyncs(world: World, path: string, delay: () => Promise<void>): void {
  const { open } = world.disk;
  world.disk.open = (opened, mode) => {
    const file = open.call(world.disk, opened, mode);
    const sync = file.sync.bind(file);
    if (opened.includes(path)) file.sync = () => delay().then(sync);
    return file;
  };
}
