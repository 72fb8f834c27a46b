import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { pipeline } from 'node:stream/promises';
import type { BrokerProcesses } from '../../test/support/broker-processes.ts';
import { runSuccessfully } from '../../test/support/processes.ts';
import { freshBundle } from '../program.ts';
import { readChildrenCpuSeconds, readPeakResidentMb } from '../usage.ts';
import { cpuUsPerOperation, createTopic, measureInTurns, recordValue, request, type Size, startBrokers } from './bench.ts';
import type { Round } from './results.ts';

const topic = 'orders';
const timeoutMs = 600_000;

/** The peak memory of the command `produce`, for a large and a small input. One round is enough, because memory hardly varies. */
export async function measureCommandMemory({ scale }: Size): Promise<Round[]> {
  await using brokers = await startBrokers();
  await createTopic(brokers, topic, { partitions: 3 });
  const oneMegabyte = Buffer.from(`${'job '.repeat(250).trimEnd()}\n`.repeat(1_000));
  const measurePeak = async (megabytes: number) => {
    const command = spawn(process.execPath, produceArguments(brokers), { stdio: ['pipe', 'ignore', 'inherit'] });
    const exit = once(command, 'exit');
    await pipeline(Array<Buffer>(Math.ceil(megabytes * scale)).fill(oneMegabyte), command.stdin, { end: false });
    const peakMb = readPeakResidentMb(command.pid!);
    command.stdin.end();
    const [code] = await exit;
    if (code !== 0) throw new Error(`produce exited with ${code}`);
    return peakMb;
  };
  return [{ reference: await measurePeak(100), cost: await measurePeak(1_000) }];
}

/** The CPU time of client and broker for keyed records in many partitions, with the command `produce` and with kcat. */
export async function measureCommandCpu(size: Size): Promise<Round[]> {
  await using brokers = await startBrokers();
  await createTopic(brokers, topic, { partitions: 500 });
  const count = Math.ceil(300_000 * size.scale);
  const input = keyedLines(count);
  const withClient = (write: () => Promise<unknown>) => async () => {
    const before = readChildrenCpuSeconds();
    const brokerUs = await cpuUsPerOperation(brokers.pid(1), () => write().then(() => count));
    return brokerUs + ((readChildrenCpuSeconds() - before) * 1e6) / count;
  };
  return await measureInTurns(
    size,
    withClient(() => runSuccessfully(process.execPath, [...produceArguments(brokers), '-K', '|'], { input, timeoutMs })),
    withClient(() => writeWithKcat(brokers, input)),
  );
}

/** The broker's CPU time for the same records as NDJSON, and from kcat. */
export async function measureUpload(size: Size): Promise<Round[]> {
  await using brokers = await startBrokers();
  await createTopic(brokers, topic, { partitions: 3 });
  const count = Math.ceil(200_000 * size.scale);
  const body = Array.from({ length: count }, (_, index) => `{"key":"key-${index}","value":${recordValue(index)}}\n`).join('');
  const input = keyedLines(count);
  const upload = () => request(brokers, `/v1/topics/${topic}/records`, body, { 'content-type': 'application/x-ndjson' }).then(() => count);
  // Repeat the cheap side, because the kernel counts CPU time in steps of 10 ms.
  const writeOften = async () => {
    const repetitions = 4;
    for (let done = 0; done < repetitions; done++) await writeWithKcat(brokers, input);
    return repetitions * count;
  };
  const pid = brokers.pid(1);
  return await measureInTurns(
    size,
    () => cpuUsPerOperation(pid, upload),
    () => cpuUsPerOperation(pid, writeOften),
  );
}

function produceArguments({ bootstrap }: BrokerProcesses): string[] {
  return [freshBundle(), 'produce', topic, '--bootstrap-server', bootstrap];
}

function keyedLines(count: number): Buffer {
  return Buffer.from(Array.from({ length: count }, (_, index) => `key-${index}|${recordValue(index)}\n`).join(''));
}

function writeWithKcat({ bootstrap }: BrokerProcesses, input: Buffer): Promise<string> {
  return runSuccessfully('kcat', ['-P', '-b', bootstrap, '-t', topic, '-K', '|'], { input, timeoutMs });
}
