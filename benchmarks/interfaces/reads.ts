import { checkRecordCount, cpuUsPerOperation, createTopic, measureInTurns, request, type Size, startBrokers } from './bench.ts';
import type { Round } from './results.ts';

const pageRecords = 100;

interface Page {
  readonly records: readonly unknown[];
  readonly next: string;
}

/** The broker's CPU time for the newest records of a topic with many partitions, and of one with few. */
export async function measureNewest(size: Size): Promise<Round[]> {
  await using brokers = await startBrokers();
  const prepare = async (partitions: number) => {
    const topic = `partitions-${partitions}`;
    await createTopic(brokers, topic, { partitions, batchesPerPartition: 1, recordsPerBatch: Math.ceil(1_000 * size.scale) });
    const readForOneSecond = async () => {
      let reads = 0;
      for (const endMs = performance.now() + 1_000 * size.scale; performance.now() < endMs; reads++) {
        const { records } = JSON.parse(await request(brokers, `/v1/topics/${topic}/records?from=newest:${pageRecords}`)) as Page;
        checkRecordCount(records.length, pageRecords);
      }
      return reads;
    };
    return async () => (await cpuUsPerOperation(brokers.pid(1), readForOneSecond)) / 1_000;
  };
  return await measureInTurns(size, await prepare(200), await prepare(20));
}

/** The broker's CPU time per record, for the first pages of a topic and for one stream of all its records. */
export async function measurePages(size: Size): Promise<Round[]> {
  await using brokers = await startBrokers();
  const shape = { partitions: 200, batchesPerPartition: Math.ceil(10 * size.scale), recordsPerBatch: 100 };
  await createTopic(brokers, 'orders', shape);
  const path = '/v1/topics/orders/records';
  const readPages = async () => {
    const pages = Math.ceil(300 * size.scale);
    for (let read = 0, next = path; read < pages; read++) {
      const page = JSON.parse(await request(brokers, next)) as Page;
      checkRecordCount(page.records.length, pageRecords);
      next = page.next;
    }
    return pages * pageRecords;
  };
  const readStream = async () => {
    const lines = await request(brokers, `${path}?from=earliest&wait=0s`, undefined, { accept: 'application/x-ndjson' });
    const count = lines.split('"offset":').length - 1;
    checkRecordCount(count, shape.partitions * shape.batchesPerPartition * shape.recordsPerBatch);
    return count;
  };
  const pid = brokers.pid(1);
  return await measureInTurns(
    size,
    () => cpuUsPerOperation(pid, readPages),
    () => cpuUsPerOperation(pid, readStream),
  );
}
