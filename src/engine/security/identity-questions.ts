import { type Address, type ClientTls, type Clock, type Network, NetworkError, silentLogger } from '#platform';
import { brokerMechanism, KafkaError } from '#protocol';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { type AddressError, addressErrorOf, BrokerClient, type Peer, type TlsChoices } from '#transport';
import type { BrokerCredentials } from './broker-credentials.ts';
import { decodeIdentityAnswer, encodeBrokerMessage, type IdentityAnswer } from './broker-messages.ts';

const questionTimeoutMs = 3_000;
/** A call-back comes before any login, so it must fit into a request of 8 KiB. */
const maxHashesPerQuestion = 150;

/**
 * The result of a call-back. `answer` is undefined if no broker accepts call-backs at the address, or if the broker did not respond in
 * time.
 */
export interface QuestionResult {
  readonly answer?: IdentityAnswer;
  /** Set if the DNS lookup has failed, or has returned the address of another broker. */
  readonly error?: AddressError | undefined;
}

export interface IdentityQuestionsOptions {
  readonly brokerId: number;
  readonly credentials: BrokerCredentials;
  readonly network: Network;
  readonly clock: Clock;
  /** Default: plaintext. */
  readonly tlsChoices?: TlsChoices;
}

interface Question {
  readonly secretHashes: Set<string>;
  readonly result: Promise<QuestionResult>;
}

/**
 * Makes call-backs: asks other brokers whether they have sent certain secrets to this broker. Sends one request at a time to each address.
 * The next request contains all secrets that arrived in the meantime. So clients that assert false identities cannot delay the
 * authentication of real brokers.
 */
export class IdentityQuestions {
  readonly #options: IdentityQuestionsOptions;
  /** The latest call-back request for each address, whether or not it has been sent. */
  readonly #last = new Map<string, Question>();
  /** Call-back requests that are not sent yet. */
  readonly #unsent = new Set<Question>();

  constructor(options: IdentityQuestionsOptions) {
    this.#options = options;
  }

  /** Number of addresses with a pending call-back request. */
  get pendingAddresses(): number {
    return this.#last.size;
  }

  /**
   * Asks a peer for its broker id, and optionally to confirm a secret.
   * @param peer set its broker id only if the address is known to belong to that broker. Each id gets its own queue, so unverified ids
   * would let a client create many queues.
   * @param secretHash omit it to ask only for the broker id
   * @param via an IP address to connect to instead of the address of `peer`. The certificate must still have the name of `peer`.
   */
  ask(peer: Peer, secretHash?: string, via?: Address): Promise<QuestionResult> {
    const to = { id: peer.id, address: via ?? peer.address };
    const key = `${to.id} ${to.address.host}:${to.address.port}`;
    const last = this.#last.get(key);
    if (last !== undefined && this.#unsent.has(last) && last.secretHashes.size < maxHashesPerQuestion) {
      if (secretHash !== undefined) last.secretHashes.add(secretHash);
      return last.result;
    }
    const secretHashes = new Set(secretHash === undefined ? [] : [secretHash]);
    const send = async (): Promise<QuestionResult> => {
      await last?.result;
      this.#unsent.delete(question);
      try {
        for (const tls of this.#options.tlsChoices?.(peer.address) ?? [undefined]) {
          const result = await this.#send(to, [...secretHashes], tls && via ? { serverName: peer.address.host, ...tls } : tls);
          if (result.answer !== undefined || result.error !== undefined) return result;
        }
        return {};
      } finally {
        if (this.#last.get(key) === question) this.#last.delete(key);
      }
    };
    const question: Question = { secretHashes, result: Promise.resolve().then(send) };
    this.#last.set(key, question);
    this.#unsent.add(question);
    return question.result;
  }

  /**
   * Sends a call-back request on a separate connection without authentication, so that two brokers can authenticate each other at the same
   * time.
   */
  async #send(to: Peer, secretHashes: readonly string[], tls: ClientTls | undefined): Promise<QuestionResult> {
    const { brokerId, clock, credentials, network } = this.#options;
    const receiver = { brokerId, address: credentials.advertised };
    const client = new BrokerClient({
      network,
      clock,
      log: silentLogger, // the authenticator logs the result
      usesPrivateApis: true,
      clientId: `broker-${brokerId}`,
      requestTimeoutMs: questionTimeoutMs,
      ...(tls && { tls }),
    });
    try {
      const [, { errorCode, authBytes }] = await Promise.all([
        client.send(to, saslHandshake, { mechanism: brokerMechanism }),
        client.send(to, saslAuthenticate, { authBytes: encodeBrokerMessage({ secretHashes, receiver }) }),
      ]);
      return errorCode === 'NONE' ? { answer: decodeIdentityAnswer(authBytes) } : {};
    } catch (error) {
      if (error instanceof NetworkError || error instanceof KafkaError) return { error: addressErrorOf(error) };
      throw error;
    } finally {
      client.close();
    }
  }
}
