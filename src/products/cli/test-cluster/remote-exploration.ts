import type { Exploration, ExploreOptions, KafkaCluster, ProduceRecord } from '#embed';

type Explorer = ReturnType<KafkaCluster['createExplorer']>;

/** An error that was thrown in the parent process, which runs the test. */
export interface RemoteError {
  readonly name: string;
  readonly message: string;
}

type Action = 'start' | 'stop' | 'end';

/**
 * Implements `explore` for a test that runs in the parent process. `explore` runs the test once for each fault. The parent resets the
 * cluster, runs the test, and stops and starts the services under test.
 */
export class RemoteExploration {
  readonly #explorer: Explorer;
  #run: ReturnType<Explorer['beginRun']> | undefined;
  #nextAction = Promise.withResolvers<Action>();
  #done: PromiseWithResolvers<void> | undefined;

  constructor(cluster: KafkaCluster, options: ExploreOptions) {
    this.#explorer = cluster.createExplorer(options);
  }

  beginRun(): void {
    this.#run = this.#explorer.beginRun();
    this.#nextAction = Promise.withResolvers();
  }

  /** Called when the parent process has started its first service. From then on, the parent must keep calling {@link nextAction}. */
  addService(): Promise<void> {
    let isFirst = true;
    return this.#run!.start(async () => {
      if (!isFirst) await this.#ask('start');
      isFirst = false;
      return () => this.#ask('stop');
    });
  }

  /** Waits until the parent must stop or start all its services. @param error the error of the previous action, if it failed */
  async nextAction(error: RemoteError | null | undefined): Promise<Action> {
    if (error) this.#done?.reject(toError(error));
    else this.#done?.resolve();
    const action = await this.#nextAction.promise;
    if (action !== 'end') this.#nextAction = Promise.withResolvers();
    return action;
  }

  tell(text: string): void {
    this.#run?.trace.tell(text);
  }

  /** Called when a process of a service has ended by itself. */
  noteCrash(reason: string): void {
    this.#run?.noteCrash(reason);
  }

  /**
   * Ends the current run of the test.
   * @param error the error of the test, if it failed
   * @returns the result of the exploration, which is undefined if another run follows
   * @throws ExploreError
   */
  async endRun(error: RemoteError | null | undefined): Promise<{ exploration: Exploration | undefined }> {
    const result = await this.#explorer.endRun(this.#run!, error ? { error: toError(error) } : undefined);
    this.#run = undefined;
    this.#nextAction.resolve('end');
    return { exploration: this.#explorer.judge(result) };
  }

  #ask(action: Action): Promise<void> {
    this.#done = Promise.withResolvers();
    this.#nextAction.resolve(action);
    return this.#done.promise;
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
    Object.keys(Object(data)).join() === 'base64' ? Buffer.from((data as { base64: string }).base64, 'base64') : data;
  return {
    ...rest,
    key: decode(key),
    value: decode(value),
    headers: Object.fromEntries(headers.map(([name, data]) => [name, decode(data)])),
  } as ProduceRecord;
}
