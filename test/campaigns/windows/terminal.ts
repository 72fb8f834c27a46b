import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';

/** What a user can do to the programs in a terminal. Each function gets their process ids, the oldest first. */
export type Terminal = Record<'Ctrl-C' | 'Ctrl-Break' | 'close', (pids: readonly number[]) => void>;

/** Call this function before starting programs: on Windows, it gives this process and its children their own console. */
export function openTerminal(): Terminal {
  if (process.platform === 'win32') return openConsole();
  const send = (signal: NodeJS.Signals) => (pids: readonly number[]) => {
    for (const pid of pids) process.kill(pid, signal);
  };
  // Only Windows has Ctrl-Break. SIGTERM takes its place.
  return { 'Ctrl-C': send('SIGINT'), 'Ctrl-Break': send('SIGTERM'), close: send('SIGHUP') };
}

const events = { ctrlC: 0, ctrlBreak: 1, close: 2 };
const processAllAccess = 0x1f_ffff;
/** Windows kills a process that still runs 5 s after its console was closed. */
const closeTimeoutMs = 5000;

interface Koffi {
  load(library: string): { func(declaration: string): (...args: unknown[]) => number };
}

function openConsole(): Terminal {
  const kernel = (createRequire(join(process.cwd(), 'package.json'))('@koromix/koffi-win32-x64') as Koffi).load('kernel32.dll');
  const call = (declaration: string, ...args: unknown[]) => kernel.func(declaration)(...args);
  call('int FreeConsole()');
  assert(call('int AllocConsole()'));
  // Children would inherit the setting that ignores Ctrl-C.
  call('int SetConsoleCtrlHandler(intptr_t, int)', 0, 0);
  process.on('SIGINT', () => {});
  const kernelBase = call('intptr_t GetModuleHandleA(str)', 'kernelbase.dll');
  const handler = call('intptr_t GetProcAddress(intptr_t, str)', kernelBase, 'CtrlRoutine');
  /** Wine's console generates only Ctrl-C. This function delivers an event as Windows does: in a new thread of the process. */
  const deliver = (pid: number, event: number) => {
    const target = call('intptr_t OpenProcess(uint32_t, int, uint32_t)', processAllAccess, 0, pid);
    const createThread = 'intptr_t CreateRemoteThread(intptr_t, intptr_t, size_t, intptr_t, intptr_t, uint32_t, intptr_t)';
    assert(call(createThread, target, 0, 0, handler, event, 0, 0), `cannot deliver event ${event} to process ${pid}`);
    return target;
  };
  return {
    'Ctrl-C': () => assert(call('int GenerateConsoleCtrlEvent(uint32_t, uint32_t)', events.ctrlC, 0)),
    'Ctrl-Break': (pids) => {
      for (const pid of pids.toReversed()) deliver(pid, events.ctrlBreak);
    },
    // Windows closes one process after the other, the newest first.
    close: (pids) => {
      for (const pid of pids.toReversed()) {
        const target = deliver(pid, events.close);
        if (call('uint32_t WaitForSingleObject(intptr_t, uint32_t)', target, closeTimeoutMs) !== 0) process.kill(pid, 'SIGKILL');
      }
    },
  };
}
