/**
 * Measures the CPU time to validate produced record batches, for each codec: the checksum, decompression, and the check of all records. Each
 * batch has 16 kB of JSON records before compression, like the batches of a producer with the default batch.size.
 */
import { parseArgs } from 'node:util';
import { NodeClock } from '#platform';
import { buildRecordBatch, type Codec, loadCrc32c } from '#protocol';
import { defaultLogConfig } from '#storage';
import { MemoryBudget } from '#transport';
import { finishSteps, type Steps } from '#util';
import { BatchValidator } from '../src/engine/broker/apis/produce/batch-validator.ts';
import { jsonRecord } from './json-record.ts';

const codecs: readonly Codec[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];

const { values } = parseArgs({
  options: {
    'record-size': { type: 'string', default: '1000' },
    'batch-size': { type: 'string', default: '16000' },
    seconds: { type: 'string', default: '2' },
  },
});
const recordBytes = Number(values['record-size']);
const recordCount = Math.max(1, Math.floor(Number(values['batch-size']) / recordBytes));
const validator = new BatchValidator(new NodeClock(), new MemoryBudget(0).decompression);
// A broker loads the native code after its start, too.
loadCrc32c();

console.log(`batches of ${recordCount} records of ${recordBytes} bytes: CPU time per GB of uncompressed records`);
for (const codec of codecs) {
  const batch = buildRecordBatch({
    compression: codec,
    timestamp: Date.now(),
    records: Array.from({ length: recordCount }, (_, i) => ({ value: jsonRecord(i, recordBytes) })),
  });
  measure(batch, Number(values.seconds) / 4);
  const { cpuMs, batches } = measure(batch, Number(values.seconds));
  const gigabytes = (batches * recordCount * recordBytes) / 1e9;
  const ratio = (recordCount * recordBytes) / batch.length;
  console.log(
    `${codec.padEnd(6)} ${(cpuMs / 1000 / gigabytes).toFixed(2).padStart(6)} s/GB, ${((cpuMs * 1000) / batches).toFixed(0).padStart(4)} us per batch, compression ratio ${ratio.toFixed(1)}`,
  );
}

function measure(batch: Buffer, seconds: number): { cpuMs: number; batches: number } {
  const before = process.cpuUsage();
  const end = performance.now() + seconds * 1000;
  let batches = 0;
  for (; performance.now() < end; batches++) {
    const validated = validator.validate(batch, defaultLogConfig, { apiVersion: 13 });
    if ('next' in validated) finishSteps(validated as Steps<unknown>);
  }
  const { user, system } = process.cpuUsage(before);
  return { cpuMs: (user + system) / 1000, batches };
}
