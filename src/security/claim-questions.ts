import { type Address, type ClientTls, type Clock, type Logger, type Network, NetworkError } from '#platform';
import { brokerMechanism, KafkaError } from '#protocol';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { BrokerClient, type TlsChoices } from '#transport';
import type { BrokerCredentials } from './broker-credentials.ts';
import { type ClaimAnswer, decodeClaimAnswer, encodeBrokerMessage } from './broker-messages.ts';

const questionTimeoutMs = 3_000;
const maxHashesPerQuestion = 1_000;

/** Response of the broker at an address. 'unreachable': no broker accepts questions there, or it did not respond in time. */
export type QuestionResult = ClaimAnswer | 'unreachable';

export interface ClaimQuestionsOptions {
  readonly brokerId: number;
  readonly credentials: BrokerCredentials;
  readonly network: Network;
  readonly clock: Clock;
  readonly log: Logger;
  /** Default: plaintext. */
  readonly tlsChoices?: TlsChoices;
}

interface Question {
  readonly secretHashes: Set<string>;
  readonly result: Promise<QuestionResult>;
}

/**
 * Asks brokers whether they have sent secrets to this broker. Sends one question at a time to each address. The next question contains all secrets that
 * arrived in the meantime, so that false claims of clients do not delay the authentication of brokers.
 */
export class ClaimQuestions {
  readonly #options: ClaimQuestionsOptions;
  /** The last question to each address, sent or not. */
  readonly #last = new Map<string, Question>();
  /** Questions that are not sent yet. */
  readonly #unsent = new Set<Question>();

  constructor(options: ClaimQuestionsOptions) {
    this.#options = options;
  }

  /** Number of addresses with a pending question. */
  get pendingAddresses(): number {
    return this.#last.size;
  }

  /** @param secretHash omit it to ask only for the id of the broker */
  ask(address: Address, secretHash?: string): Promise<QuestionResult> {
    const key = `${address.host}:${address.port}`;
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
        for (const tls of this.#options.tlsChoices?.(address) ?? [undefined]) {
          const result = await this.#send(address, [...secretHashes], tls);
          if (result !== 'unreachable') return result;
        }
        return 'unreachable';
      } finally {
        if (this.#last.get(key) === question) this.#last.delete(key);
      }
    };
    const question: Question = { secretHashes, result: Promise.resolve().then(send) };
    this.#last.set(key, question);
    this.#unsent.add(question);
    return question.result;
  }

  /** Sends a question on a separate connection without authentication, so that two brokers can authenticate each other at the same time. */
  async #send(address: Address, secretHashes: readonly string[], tls: ClientTls | undefined): Promise<QuestionResult> {
    const { brokerId, clock, credentials, log, network } = this.#options;
    const receiver = { brokerId, address: credentials.advertised };
    const client = new BrokerClient({
      network,
      clock,
      log,
      clientId: `broker-${brokerId}`,
      requestTimeoutMs: questionTimeoutMs,
      ...(tls && { tls }),
    });
    try {
      const [, { errorCode, authBytes }] = await Promise.all([
        client.send(address, saslHandshake, { mechanism: brokerMechanism }),
        client.send(address, saslAuthenticate, { authBytes: encodeBrokerMessage({ secretHashes, receiver }) }),
      ]);
      return errorCode === 'NONE' ? decodeClaimAnswer(authBytes) : 'unreachable';
    } catch (error) {
      if (error instanceof NetworkError || error instanceof KafkaError) return 'unreachable';
      throw error;
    } finally {
      client.close();
    }
  }
}
