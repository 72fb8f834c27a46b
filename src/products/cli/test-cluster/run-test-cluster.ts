import { createInterface } from 'node:readline';
import { type ClusterOptions, type ExploreOptions, type KafkaCluster, type ReadRecord, startCluster } from '#embed';
import { RemoteControl } from '#embed/control/remote-control.ts';
import { listRemoteOperations } from '#embed/methods/definitions.ts';
import { type ActionResult, RemoteExploration, toProduceRecord } from '#explore/remote-exploration.ts';
import { getOrInsert } from '#util';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { printJson } from '../print.ts';
import { findHttpUrl, type HttpRequest, requestHttp } from './request-http.ts';

/** A request, read from one line of stdin. A request for an operation has that operation's keys instead of those after `cluster`. */
interface Request extends ActionResult, HttpRequest {
  /** Any value; the response repeats it. With this id, a caller can recognize and skip a late response to an abandoned request. */
  readonly id?: unknown;
  readonly command: string;
  /** Any name. A process can run several clusters. */
  readonly cluster?: unknown;
  readonly options?: ClusterOptions;
  /** The options of a command that waits. */
  readonly wait?: object;
  readonly topic: string;
  readonly record: Parameters<typeof toProduceRecord>[0];
  readonly subject: string;
  readonly schema: Parameters<KafkaCluster['registerSchema']>[2];
  readonly atLeast: number;
  /** Starts a new exploration. */
  readonly explore?: ExploreOptions | null;
  /** The words of the caller's language, for the reports of a new exploration. */
  readonly wording?: NonNullable<Parameters<KafkaCluster['createExplorer']>[1]>['wording'];
  readonly text: string;
  readonly isError?: boolean;
  /** The target of a call to a database: a real server, or a wrapped object. Missing for a use that is no step, such as a connect. */
  readonly access?: 'server' | 'object' | null;
}

/** The state that is kept between the requests for one cluster. */
interface State {
  cluster?: KafkaCluster;
  /** Resolves when the next request may run. */
  turn: Promise<unknown>;
  control?: RemoteControl;
  exploration?: RemoteExploration;
}

type Command = (cluster: KafkaCluster, request: Request, state: State) => unknown;

/**
 * Commands that wait for a condition. They do not block later requests, so that a test can still request the failure report after it has
 * timed out.
 */
const waits = new Map<string, Command>([
  ['request', requestHttp],
  ['registerSchema', (cluster, { topic, subject, schema }) => cluster.registerSchema(topic, subject, schema)],
  // The following commands must not block other requests either, or `explore` could deadlock. They wait for injected faults, and a fault
  // may wait for the parent process to restart its services.
  ['produce', async (cluster, { topic, record }) => toPlace((await cluster.produce(topic, toProduceRecord(record)))[0]!)],
  [
    'records',
    async (cluster, { topic, atLeast, wait }) =>
      (await cluster.records(topic, { ...wait, ...(atLeast > 0 && { until: ({ length }) => length >= atLeast }) })).map(toJsonRecord),
  ],
  ['useDatabase', (_, { access }, { exploration }) => (access ? exploration!.database.call(access) : exploration!.database.use())],
  ['addService', (_, __, { exploration }) => exploration!.addService()],
  ['nextServiceAction', (_, __, { exploration }) => exploration!.nextAction()],
  ['endRun', (_, { error }, { exploration }) => exploration!.endRun(error)],
]);

const operations = listRemoteOperations();

/** The commands that only the test libraries need, besides the operations of a cluster. */
const commands = new Map<string, Command>([
  ['addedTopics', (cluster) => cluster.addedTopics],
  ['topicContents', (cluster) => cluster.topicContents],
  ['clientSettings', (cluster, { user }) => cluster.clientSettings(user ?? undefined)],
  ['httpUrl', findHttpUrl],
  ['removeFaults', (cluster, _, { control }) => removeFaults(cluster, control!)],
  [
    'beginRun',
    async (cluster, { explore, wording }, state) => {
      if (explore) {
        await state.exploration?.database.close();
        state.exploration = new RemoteExploration(cluster.createExplorer(explore, { wording }));
      }
      state.exploration!.beginRun();
    },
  ],
  ['finishAction', (_, result, { exploration }) => exploration!.finishAction(result)],
  ['noteExit', (_, { instance, text }, { exploration }) => exploration?.noteExit(instance, text)],
  ['addDatabase', (_, __, { exploration }) => exploration!.database.add()],
  ['proxy', async (_, { text }, { exploration }) => (await exploration!.database.proxy(text)).text],
  ['tell', (_, { text }, { exploration }) => exploration?.tell(text)],
  ['log', (_, { text, isError = false }, { exploration }) => exploration?.log(text, isError)],
  ...waits,
]);

/**
 * `test-cluster`: runs the cluster of `startCluster()` for test libraries in other languages. Requests arrive on stdin instead of over
 * HTTP. So they also work while all brokers are stopped, and only the parent process can send them.
 */
export async function runTestCluster(): Promise<ExitCode> {
  const states = new Map<unknown, State>();

  async function execute(request: Request, state: State): Promise<unknown> {
    if (request.command === 'start') return start(request, state);
    if (request.command === 'stop') return stop(state).finally(() => states.delete(request.cluster));
    const { id: _id, cluster: _cluster, command: name, ...input } = request;
    const operation = operations.get(name);
    const command: Command | undefined = operation ? () => state.control!.call(operation, input) : commands.get(name);
    if (command === undefined) {
      const names = ['start', ...operations.keys(), ...commands.keys(), 'stop', 'close'];
      throw new Error(`Unknown command ${JSON.stringify(name)}. Use one of ${names.join(', ')}.`);
    }
    if (state.cluster === undefined) throw new Error('The cluster is not running. Send {"command":"start"} first.');
    return command(state.cluster, request, state);
  }

  for await (const line of createInterface({ input: process.stdin, crlfDelay: Number.POSITIVE_INFINITY })) {
    try {
      const request = JSON.parse(line, keepLargeIntegers) as Request;
      if (request.command === 'close') break;
      const state = getOrInsert(states, request.cluster, () => ({ turn: Promise.resolve() }));
      const answered = state.turn
        .then(() => execute(request, state))
        .then(
          (result) => printJson({ id: request.id, result: result ?? {} }),
          (error) => printError(error, request.id),
        );
      if (!waits.has(request.command) && !operations.get(request.command)?.waits) state.turn = answered;
    } catch (error) {
      printError(error as Error);
    }
  }
  await Promise.all([...states.values()].map((state) => state.turn.then(() => stop(state))));
  return exitCodes.ok;
}

async function start({ options }: Request, state: State): Promise<object> {
  if (state.cluster !== undefined) throw new Error('The cluster is already running. For a second cluster, add a name as "cluster".');
  state.cluster = await startCluster(options);
  state.control = new RemoteControl(state.cluster);
  const { bootstrap, httpUrl, schemaRegistryUrl, controlUrl } = state.cluster;
  return { bootstrapServers: bootstrap, http: httpUrl, schemaRegistryUrl, controlUrl };
}

async function stop({ cluster, exploration }: State): Promise<void> {
  await exploration?.database.close();
  await cluster?.close();
}

/** Ends all injected faults and starts all brokers, so that clients can finish their work before a reset. */
async function removeFaults(cluster: KafkaCluster, { injections }: RemoteControl): Promise<void> {
  for (const injection of injections.values()) injection.remove();
  const brokers = cluster.ports.map((_, index) => cluster.broker(index + 1));
  for (const broker of brokers) broker.heal();
  await Promise.all(brokers.map((broker) => broker.start()));
}

function toPlace({ partition, offset }: { partition: number; offset: bigint }): { partition: number; offset: number } {
  return { partition, offset: Number(offset) };
}

/** Converts a record for a response. It has the key and the value as text, decoded with their schemas, and as Base64. */
function toJsonRecord(record: ReadRecord): object {
  const { topic, timestamp, key, value, keyBytes, valueBytes, headerList } = record;
  return {
    ...toPlace(record),
    ...{ topic, timestamp, key, value, keyBytes: keyBytes?.toString('base64'), valueBytes: valueBytes?.toString('base64') },
    headers: headerList.map(({ key: name, value: bytes }) => ({ name, bytes: bytes?.toString('base64') })),
  };
}

function printError({ code, message }: Error & { code?: string }, id?: unknown): void {
  printJson({ id, error: { code, message } });
}

/** Keeps all digits of large JSON numbers, because seed records and settings may contain 64-bit integers. */
function keepLargeIntegers(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  const source = context?.source ?? '';
  return typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? BigInt(source) : value;
}
