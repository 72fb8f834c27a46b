import type { Socket } from 'node:net';
import type { Address, Platform } from '#platform';
import type { ClusterCertificates } from '#security';
import type { BucketOptions } from './bucket/backup-service.ts';
import type { BrokerConfig } from './config.ts';
import type { BrokerBackend } from './http-backend.ts';
import type { Interceptor } from './requests/interceptor.ts';

/** Serves the HTTP connections that arrive on the Kafka port. */
export interface HttpListener {
  handle(socket: Socket): void;
  close(): Promise<void>;
}

export interface BrokerOptions {
  readonly platform: Platform;
  readonly config: BrokerConfig;
  /** The certificates of a cluster that has its own CA (`--secure`). */
  readonly certificates?: ClusterCertificates | undefined;
  /** The bucket for the backup and for tiered records. All brokers of a cluster need the same one. The caller closes its store. */
  readonly bucket?: BucketOptions | undefined;
  /** Creates the HTTP listener. If undefined, the broker closes HTTP connections. */
  readonly http?: (backend: BrokerBackend) => HttpListener;
  /** Intercepts each client request before its handler runs, and decides how to respond. Used to inject faults in tests. */
  readonly intercept?: Interceptor;
  /** Called with a message for each error that a client receives, and for each refused connection. */
  readonly onClientProblem?: (text: string) => void;
  /**
   * The offset at which a consumer continues if it fetches an earlier offset. A test cluster uses it to skip the records that its reset has
   * deleted.
   */
  readonly firstOffsetOf?: (topicId: string, partition: number) => bigint;
  /**
   * Maps broker addresses in the metadata log to the current addresses. Needed if brokers start from copied data directories and use other
   * ports than the original brokers.
   */
  readonly addressNow?: (address: Address) => Address;
  /** True if the broker is not ready, and holds back its clients, until `admitClients` is called. */
  readonly awaitsInit?: boolean;
  /** While this returns true, the broker does not log why it is not ready, because `up` prints that. */
  readonly isStartReported?: (() => boolean) | undefined;
  /** Called when this broker must stop, because its disk failed or it detected corrupt state. */
  readonly onFatal?: (error: unknown) => void;
}
