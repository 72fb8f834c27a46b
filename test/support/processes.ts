import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';

/** Exit code, signal and output of a program that has exited. */
export interface ProgramResult {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * Runs a program until it exits. Writes `input` to its standard input. Kills the program when `signal` aborts.
 * @param options.killAfterBytes kills the program when its standard output has reached this size
 * @throws after `timeoutMs`, after killing the program
 */
export async function run(
  command: string,
  args: readonly string[],
  options: {
    input?: string | Buffer;
    timeoutMs?: number;
    env?: NodeJS.ProcessEnv;
    cwd?: string;
    signal?: AbortSignal;
    killAfterBytes?: number;
  } = {},
): Promise<ProgramResult> {
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'pipe'], env: { ...process.env, ...options.env }, cwd: options.cwd });
  const stdout = collectOutput(child, 'stdout');
  const stderr = collectOutput(child, 'stderr');
  child.stdin.on('error', () => {}); // Ignore errors, because the program may exit before it has read all input.
  child.stdin.end(options.input ?? '');
  const timeoutMs = options.timeoutMs ?? 60_000;
  let late = false;
  const timer = setTimeout(() => {
    late = true;
    child.kill('SIGKILL');
  }, timeoutMs);
  const kill = () => child.kill('SIGKILL');
  options.signal?.addEventListener('abort', kill);
  if (options.signal?.aborted) kill();
  let remainingBytes = options.killAfterBytes ?? Number.POSITIVE_INFINITY;
  child.stdout.on('data', (chunk: Buffer) => {
    remainingBytes -= chunk.length;
    if (remainingBytes <= 0) kill();
  });
  const [code, signal] = (await once(child, 'close')) as [number | null, NodeJS.Signals | null];
  clearTimeout(timer);
  options.signal?.removeEventListener('abort', kill);
  if (late) throw new Error(`${command} ${args.join(' ')} did not exit within ${timeoutMs} ms and was killed\n${stdout()}\n${stderr()}`);
  return { code, signal, stdout: stdout(), stderr: stderr() };
}

/** Runs a program. @returns its standard output @throws if its exit code is not 0 */
export async function runSuccessfully(command: string, args: readonly string[], options: Parameters<typeof run>[2] = {}): Promise<string> {
  const ended = await run(command, args, options);
  if (ended.code !== 0)
    throw new Error(`${command} ${args.join(' ')} exited with ${ended.code ?? ended.signal}\n${ended.stdout}\n${ended.stderr}`);
  return ended.stdout;
}

/** Collects the output of a child process. @returns a function that returns the output so far */
export function collectOutput(child: ChildProcess, stream: 'stdout' | 'stderr'): () => string {
  const chunks: Buffer[] = [];
  child[stream]?.on('data', (chunk: Buffer) => chunks.push(chunk));
  return () => Buffer.concat(chunks).toString('utf8');
}
