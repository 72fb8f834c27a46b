import type { Address } from '#platform';
import type { Api, ErrorName, RequestInput, ResponseOf } from '#protocol';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import type { SimulatedClient } from './simulated-client.ts';

/** Key types in FindCoordinator requests: consumer groups and transactional ids. */
export const groupKeyType = 0;
export const transactionKeyType = 1;

/** Errors after which the client sends FindCoordinator again. */
const coordinatorMovedErrors = new Set<ErrorName>(['NOT_COORDINATOR', 'COORDINATOR_NOT_AVAILABLE']);

/** Finds the coordinator of one group or transactional id, and sends requests to it. */
export class CoordinatorClient {
  readonly #client: SimulatedClient;
  readonly #keyType: number;
  readonly #key: string;
  #address: Address | undefined;
  #responder: string | undefined;

  constructor(client: SimulatedClient, keyType: typeof groupKeyType | typeof transactionKeyType, key: string) {
    this.#client = client;
    this.#keyType = keyType;
    this.#key = key;
  }

  /** The host that has sent the last response. A concurrent request may have looked for another coordinator since. */
  get host(): string | undefined {
    return this.#responder;
  }

  /**
   * Sends one request to the coordinator, without retries. Returns 'not-sent' if the coordinator is not known, and undefined if there is no
   * response.
   * @param errorOf returns the error code in a response, which may show that the coordinator has moved
   */
  async send<A extends Api>(
    api: A,
    request: RequestInput<A>,
    errorOf: (response: ResponseOf<A>) => ErrorName | undefined,
    options: { readonly maxVersion?: number; readonly timeoutMs?: number; readonly channel?: string } = {},
  ): Promise<ResponseOf<A> | undefined | 'not-sent'> {
    this.#address ??= await this.#find();
    if (this.#address === undefined) return 'not-sent';
    const { host } = this.#address;
    const response = await this.#client.send(this.#address, api, request, options);
    this.#responder = host;
    if (response === undefined || coordinatorMovedErrors.has(errorOf(response) ?? 'NONE')) this.#address = undefined;
    return response;
  }

  async #find(): Promise<Address | undefined> {
    const response = await this.#client.send(this.#client.chooseBroker(), findCoordinator, {
      key: '',
      keyType: this.#keyType,
      coordinatorKeys: [this.#key],
    });
    const found = response?.coordinators[0];
    return found?.errorCode === 'NONE' ? { host: found.host, port: found.port } : undefined;
  }
}
