import { PassThrough } from 'node:stream';
import type { ProduceRecord } from '#embed/explorer-interface.ts';
import { type Exploration, ExploreError, type Service } from './api.ts';
import type { Explorer } from './explorer.ts';

/** An error that was thrown in the parent process, which runs the test. */
export interface RemoteError {
  readonly name: string;
  readonly message: string;
}

/** A request to the parent to start or stop a service. `service` counts the calls of `addService` in this run from 0. Each start has a new `instance`. */
type Action = { readonly type: 'start' | 'stop' | 'kill'; readonly service: number; readonly instance: number } | { readonly type: 'end' };

/** What follows a run: another run, or the verdict on the test. */
type Verdict =
  | ({ readonly verdict: 'next' } & Explorer['next'])
  | ({ readonly verdict: 'survived' } & Exploration)
  | Pick<ExploreError, 'verdict' | 'faults' | 'message'>;

/** The parent's report on an action. */
export interface ActionResult {
  readonly instance: number;
  readonly error?: RemoteError | null;
  /** Where the started instance runs. `listeners` are those of a Spring context, and `testGroups` may belong to the test. */
  readonly host?: 'process' | 'thread' | 'listeners' | undefined;
  readonly testGroups?: readonly string[] | undefined;
}

/**
 * Implements `explore` for a test that runs in the parent process. `explore` runs the test once for each fault. The parent resets the
 * cluster, runs the test, and stops and starts the services under test.
 */
export class RemoteExploration {
  readonly #explorer: Explorer;
  #run: ReturnType<Explorer['beginRun']> | undefined;
  #actions = new PassThrough({ objectMode: true });
  #nextActions = this.#actions[Symbol.asyncIterator]();
  /** By instance: the action that the parent is carrying out, and the exit of the instance. */
  readonly #pending = new Map<number, PromiseWithResolvers<ActionResult>>();
  readonly #exits = new Map<number, PromiseWithResolvers<string>>();
  #services = 0;
  #instances = 0;

  constructor(explorer: Explorer) {
    this.#explorer = explorer;
  }

  get database(): Explorer['database'] {
    return this.#explorer.database;
  }

  beginRun(): void {
    this.#run = this.#explorer.beginRun();
    this.#actions = new PassThrough({ objectMode: true });
    this.#nextActions = this.#actions[Symbol.asyncIterator]();
    this.#services = 0;
  }

  /**
   * Adds a service. From then on, the parent must keep calling {@link nextAction}.
   * @returns the first start. The test carries it out itself, so that it gets the error of a failed start
   */
  addService(): Promise<Action> {
    const first = Promise.withResolvers<Action>();
    const service = this.#services++;
    let send = first.resolve;
    const start = async (): Promise<Service & Pick<ActionResult, 'host' | 'testGroups'>> => {
      const instance = ++this.#instances;
      const exit = Promise.withResolvers<string>();
      const ask = (type: 'start' | 'stop' | 'kill') => {
        const result = Promise.withResolvers<ActionResult>();
        this.#pending.set(instance, result);
        send({ type, service, instance });
        send = (action) => void this.#actions.write(action);
        return result.promise;
      };
      this.#exits.set(instance, exit);
      const { host, testGroups } = await ask('start');
      return { stop: () => ask('stop'), exited: exit.promise, host, testGroups, ...(host === 'process' && { kill: () => ask('kill') }) };
    };
    this.#run!.supervisor.add(start).catch(first.reject);
    return first.promise;
  }

  /** Waits until the parent must start or stop a service, or until the run has ended. */
  async nextAction(): Promise<Action> {
    return (await this.#nextActions.next()).value ?? { type: 'end' };
  }

  finishAction(result: ActionResult): void {
    if (result.error) this.#pending.get(result.instance)?.reject(toError(result.error));
    else this.#pending.get(result.instance)?.resolve(result);
  }

  /** Called when the process of an instance has ended by itself. */
  noteExit(instance: number, reason: string): void {
    this.#exits.get(instance)?.resolve(reason);
  }

  tell(text: string): void {
    this.#run?.story.tell(text);
  }

  /** Adds what the services have printed. @param isError true if the first line is known to be an error */
  log(text: string, isError: boolean): void {
    this.#run?.story.log(text, isError);
  }

  /**
   * Ends the current run of the test.
   * @param error the error of the test, if it failed
   * @throws OptionError
   */
  async endRun(error: RemoteError | null | undefined): Promise<Verdict> {
    const result = await this.#explorer.endRun(this.#run!, error ? { error: toError(error) } : undefined);
    this.#run = undefined;
    this.#actions.end();
    try {
      const exploration = this.#explorer.judge(result);
      return exploration === undefined ? { verdict: 'next', ...this.#explorer.next } : { verdict: 'survived', ...exploration };
    } catch (thrown) {
      if (!(thrown instanceof ExploreError)) throw thrown;
      return { verdict: thrown.verdict, faults: thrown.faults, message: thrown.message };
    }
  }
}

function toError({ name, message }: RemoteError): Error {
  return Object.assign(new Error(message), { name });
}

/** Converts a record of the HTTP API, in which bytes are `{"base64": ...}`. */
export function toProduceRecord({
  key,
  value,
  headers,
  ...rest
}: {
  key?: unknown;
  value: unknown;
  headers: [string, unknown][];
}): ProduceRecord {
  const decode = (data: unknown) =>
    typeof data === 'object' && Object.keys(data ?? {}).join() === 'base64'
      ? Buffer.from((data as { base64: string }).base64, 'base64')
      : data;
  return {
    ...rest,
    key: decode(key),
    value: decode(value),
    headers: Object.fromEntries(headers.map(([name, data]) => [name, decode(data)])),
  } as ProduceRecord;
}
