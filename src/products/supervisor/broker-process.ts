import { spawn } from 'node:child_process';
import type { MessageToBroker, MessageToSupervisor } from './messages.ts';
import { ownCommand } from './own-command.ts';

/** The process of one broker, as its supervisor sees it. It may be a simulated one. */
export interface BrokerProcess {
  /** False if a paused broker would still use its network. The supervisor then isolates it too. */
  readonly pausesNetwork: boolean;
  send(message: MessageToBroker): void;
  pause(): void;
  resume(): void;
  kill(): void;
}

export interface ProcessEvents {
  onMessage(message: MessageToSupervisor): void;
  /** Called once, and never during the start. The code is null after a signal. */
  onExit(code: number | null, signal: NodeJS.Signals | null): void;
}

/** What a process needs to run a broker. */
export interface BrokerCommand {
  /** The arguments of the `broker` command. */
  args: readonly string[];
  /** Additional environment variables of a child process. */
  environment?: Readonly<Record<string, string>>;
}

export type StartProcess = (command: BrokerCommand, events: ProcessEvents) => BrokerProcess;

/** The broker's end of the connection to its supervisor. */
export interface SupervisorChannel {
  send(message: MessageToSupervisor): void;
  /** Sets the handler of all messages, also of those that have already arrived. */
  listen(onMessage: (message: MessageToBroker) => void): void;
}

/** Windows cannot pause processes. There, a paused broker only loses its network connection, which looks the same to clients. */
const canPause = process.platform !== 'win32';

/** Runs a broker as a child process. */
export function startChildProcess({ args, environment }: BrokerCommand, { onMessage, onExit }: ProcessEvents): BrokerProcess {
  const [program, ...ownArgs] = ownCommand();
  const child = spawn(program, [...ownArgs, ...args], {
    // Redirect the broker's stdout to the stderr of `up`, because the stdout of `up` must contain only the ready message.
    stdio: ['ignore', 2, 2, 'ipc'],
    // Hide the console window. A detached `up` has no console, so Windows would open a new console for each broker.
    windowsHide: true,
    env: { ...process.env, ...environment },
  });
  child.on('message', onMessage).once('exit', onExit);
  child.on('error', () => {
    if (child.pid !== undefined) return;
    child.off('exit', onExit);
    onExit(1, null);
  });
  return {
    pausesNetwork: canPause,
    // Ignore errors, because the broker may be exiting.
    send: (message) => child.connected && child.send(message, () => {}),
    pause: () => canPause && child.kill('SIGSTOP'),
    resume: () => canPause && child.kill('SIGCONT'),
    kill: () => child.kill('SIGKILL'),
  };
}

/** Connects a broker in a child process to its parent. The broker is told to stop when the parent exits. */
export function connectToParent(): SupervisorChannel {
  // Ignore errors, because `up` may have exited.
  const send = (message: MessageToSupervisor) => void process.send?.(message, () => {});
  process.on('SIGHUP', () => send({ type: 'hangup' }));
  return {
    send,
    listen(onMessage) {
      const stop = () => onMessage({ type: 'stop' });
      // Check whether `up` has already disconnected. Node buffers messages until the first listener is added, but does not buffer the
      // disconnect event.
      if (process.connected === false) stop();
      process.on('disconnect', stop).on('message', onMessage);
    },
  };
}
