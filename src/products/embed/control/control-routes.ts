import type { Socket } from 'node:net';
import { type ControlServerOptions, readHttpAccess } from '#http';
import { ControlRefusal, createControlServer } from '#http/server/control-server.ts';
import { hasAuthorizer } from '#metadata';
import { Semaphore } from '#util';
import { suggestNames } from '../arguments/names.ts';
import { OptionError } from '../arguments/option-error.ts';
import type { KafkaCluster } from '../kafka-cluster.ts';
import { listRemoteOperations, type RemoteOperation } from '../methods/definitions.ts';
import { RemoteControl } from './remote-control.ts';

/** Who may call which operations. */
export interface ControlAccess extends Pick<ControlServerOptions, 'tls' | 'logins'> {
  /** The settings of the brokers. They say who is an admin, and whether HTTP may change anything. */
  readonly properties: ReadonlyMap<string, string>;
  /** Whether the records outlive the cluster. */
  readonly isDurable: boolean;
}

/** Whether the control port offers an operation. It must not let its clients read the files of this machine. */
export function isOfferedOverHttp({ fileKeys, fields }: RemoteOperation): boolean {
  return fileKeys === undefined || fields !== undefined;
}

/** Creates the HTTP server for the operations of a cluster. @returns a function that serves a connection */
export function serveOperations(cluster: KafkaCluster, options: ControlAccess): (socket: Socket) => void {
  const { properties, isDurable } = options;
  const operations = new Map([...listRemoteOperations()].filter(([, operation]) => isOfferedOverHttp(operation)));
  const control = new RemoteControl(cluster);
  // Run changes one at a time, because a broker can start only after it has stopped.
  const changes = new Semaphore(1);
  const superUsers = (properties.get('super.users') ?? '').split(';').map((principal) => principal.trim());
  return createControlServer({
    ...options,
    isAdmin: (user) => !hasAuthorizer(properties) || superUsers.includes(`User:${user}`),
    index: Object.fromEntries(Array.from(operations, ([name, { summary, example }]) => [`POST /${name}`, { summary, example }])),
    async call(name, input, signal) {
      const operation = operations.get(name);
      if (operation === undefined)
        throw new ControlRefusal(
          404,
          'NOT_FOUND',
          `There is no operation ${JSON.stringify(name)}. ${suggestNames(name, [...operations.keys()])}`,
        );
      if (readHttpAccess(properties, []).isReadOnly)
        throw new ControlRefusal(403, 'READ_ONLY', `http.read.only=true does not allow ${name}.`);
      if (isDurable && operation.deletes)
        throw new ControlRefusal(
          403,
          'DURABLE_CLUSTER',
          `${name} can delete records, so a cluster with a directory or a bucket does not offer it.`,
        );
      const fileKey = operation.fileKeys?.find((key) => key in input);
      if (fileKey !== undefined)
        throw new OptionError(fileKey, input[fileKey], 'is not available over HTTP', 'Create topics and schemas with the HTTP API');
      if (operation.waits || operation.reads) return control.call(operation, input, signal);
      // Drop a change whose client has given up, because it would hit the next test.
      return changes.run(() => control.call(operation, input), signal);
    },
  });
}
