import { type ClientSelector, type MetadataImage, parseClientSelector, readConfig } from '#metadata';
import { crc32c } from '#protocol';
import type { Caller } from '../../requests/caller.ts';

/** Maximum push interval, as in Kafka. Clients without a matching subscription ask again after this time. */
const maxIntervalMs = 300_000;
/** Maximum length of a client id when it is matched against subscriptions. Longer ids are truncated. */
const maxMatchedLength = 1000;

interface Subscription {
  readonly intervalMs: number;
  /** Prefixes of metric names. A single `*` stands for all metrics. */
  readonly metrics: readonly string[];
  readonly selectors: readonly ClientSelector[];
}

/** The metrics that a client should send, from all subscriptions that match it. */
export interface RequestedMetrics {
  /** Changes when the requested metrics change. */
  readonly subscriptionId: number;
  readonly intervalMs: number;
  readonly metrics: readonly string[];
}

/** The subscriptions of client metrics, which are config resources in the cluster metadata (KIP-714). */
export class Subscriptions {
  readonly #image: () => MetadataImage;
  #parsed: { readonly configs: MetadataImage['configs']; readonly all: readonly Subscription[] } | undefined;

  constructor(image: () => MetadataImage) {
    this.#image = image;
  }

  get isEmpty(): boolean {
    return this.#image().configs.names('client-metrics').length === 0;
  }

  /** Returns the metrics that a client should send. */
  match(clientInstanceId: string, caller: Caller): RequestedMetrics {
    const attributes = attributesOf(clientInstanceId, caller);
    const matching = this.#all().filter(({ selectors }) =>
      selectors.every(({ attribute, matches }) => {
        const value = attributes[attribute];
        return value !== undefined && value !== null && matches(value.slice(0, maxMatchedLength));
      }),
    );
    const requested = [...new Set(matching.flatMap(({ metrics }) => metrics))].sort();
    const metrics = requested.includes('*') ? ['*'] : requested;
    const intervalMs = Math.min(maxIntervalMs, ...matching.map((subscription) => subscription.intervalMs));
    const subscriptionId = crc32c(Buffer.from(`${clientInstanceId} ${intervalMs} ${metrics}`)) | 0;
    return { subscriptionId, intervalMs, metrics };
  }

  #all(): readonly Subscription[] {
    const { configs } = this.#image();
    if (this.#parsed?.configs !== configs) {
      const all = configs.names('client-metrics').flatMap((name) => parseSubscription(configs.of('client-metrics', name)) ?? []);
      this.#parsed = { configs, all };
    }
    return this.#parsed.all;
  }
}

function parseSubscription(configs: ReadonlyMap<string, string>): Subscription | undefined {
  const selectors = readConfig('client-metrics', configs, 'match').map(parseClientSelector);
  // Ignore a subscription with an unsupported regular expression. Apache Kafka accepts more syntax than this broker, such as lookaheads.
  if (!selectors.every((selector) => selector !== undefined)) return undefined;
  return {
    intervalMs: readConfig('client-metrics', configs, 'interval.ms'),
    metrics: readConfig('client-metrics', configs, 'metrics'),
    selectors,
  };
}

/** The attributes of a client that a subscription can select, by their names in the config `match`. */
function attributesOf(
  clientInstanceId: string,
  { clientId, remote, connection }: Caller,
): Readonly<Record<ClientSelector['attribute'], string | null | undefined>> {
  return {
    client_instance_id: clientInstanceId,
    client_id: clientId,
    client_software_name: connection?.clientSoftware?.name,
    client_software_version: connection?.clientSoftware?.version,
    client_source_address: remote?.host,
    client_source_port: remote && String(remote.port),
  };
}
