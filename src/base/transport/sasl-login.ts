import type { Address, Connection } from '#platform';
import { type Api, decodeResponse, type ErrorName, KafkaError, type RequestInput } from '#protocol';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';

const handshakeVersion = 1;

/** Client side of a SASL mechanism, with the credentials of one user or broker. */
export interface SaslClient {
  readonly mechanism: string;
  /**
   * Whether this is the SASL mechanism that brokers use with each other. Its first message contains no password. So the message is sent
   * without waiting for the SaslHandshake response, which saves a round trip. Default: false.
   */
  readonly isInterBroker?: boolean;
  /** Starts an exchange of SASL messages on a connection to this broker. @param channel default: without TLS */
  start(broker: Address, channel?: SaslChannel): SaslExchange;
}

/** The connection of a login. */
export interface SaslChannel extends Pick<Connection, 'channelBinding'> {
  readonly usesTls: boolean;
}

/** The SASL messages of one login. */
export interface SaslExchange {
  /**
   * Returns the next message to the broker, or undefined if the login needs no further message.
   * @param challenge the message of the broker; undefined at the start
   * @throws KafkaError SASL_AUTHENTICATION_FAILED if the challenge shows that the broker does not know the password
   */
  next(challenge: Buffer | undefined): Buffer | undefined | Promise<Buffer | undefined>;
}

export interface SaslLoginOptions {
  readonly client: SaslClient;
  readonly broker: Address;
  readonly channel: SaslChannel;
  /** Latest SaslAuthenticate version that client and broker support. */
  readonly authenticateVersion: number;
  send<A extends Api>(api: A, version: number, request: RequestInput<A>): void;
  /** @param sessionLifetimeMs time after which the broker requires a new login (KIP-368); 0 if it never does */
  onDone(sessionLifetimeMs: number): void;
  onFailed(error: KafkaError): void;
}

/** A login with SASL on one connection: SaslHandshake selects the mechanism, then SaslAuthenticate requests carry its messages. */
export class SaslLogin {
  readonly #options: SaslLoginOptions;
  readonly #exchange: SaslExchange;
  #handle: (frame: Buffer) => void = (frame) => this.#handleHandshake(frame);

  constructor(options: SaslLoginOptions) {
    this.#options = options;
    this.#exchange = options.client.start(options.broker, options.channel);
    const { mechanism, isInterBroker } = options.client;
    options.send(saslHandshake, handshakeVersion, { mechanism });
    if (isInterBroker) this.#continue(undefined);
  }

  /** Handles the response to the latest request of this login. */
  handle(frame: Buffer): void {
    this.#handle(frame);
  }

  #handleHandshake(frame: Buffer): void {
    const { client, onFailed } = this.#options;
    const { errorCode, mechanisms } = decodeResponse(saslHandshake, handshakeVersion, frame).response;
    if (errorCode !== 'NONE') {
      // Ignore the response to the first SASL message, which may already have been sent.
      this.#handle = () => {};
      onFailed(new KafkaError(errorCode, explainHandshakeError(errorCode, client, mechanisms)));
      return;
    }
    this.#handle = (next) => this.#handleAuthenticate(next);
    if (!client.isInterBroker) this.#continue(undefined);
  }

  #handleAuthenticate(frame: Buffer): void {
    const { onFailed, authenticateVersion } = this.#options;
    const { errorCode, errorMessage, authBytes, sessionLifetimeMs } = decodeResponse(saslAuthenticate, authenticateVersion, frame).response;
    if (errorCode !== 'NONE') onFailed(new KafkaError(errorCode, `the broker rejected the authentication: ${errorMessage ?? errorCode}`));
    else this.#continue(authBytes, Number(sessionLifetimeMs));
  }

  /** Sends the next message, or ends the login if there is none. */
  #continue(challenge: Buffer | undefined, sessionLifetimeMs = 0): void {
    const { authenticateVersion, send, onDone } = this.#options;
    const sendNext = (message: Buffer | undefined): void => {
      if (message === undefined) onDone(sessionLifetimeMs);
      else send(saslAuthenticate, authenticateVersion, { authBytes: message });
    };
    try {
      const message = this.#exchange.next(challenge);
      if (message instanceof Promise) message.then(sendNext).catch((error: unknown) => this.#fail(error));
      else sendNext(message);
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    const failure =
      error instanceof KafkaError ? error : new KafkaError('SASL_AUTHENTICATION_FAILED', `cannot log in: ${(error as Error).message}`);
    this.#options.onFailed(failure);
  }
}

function explainHandshakeError(errorCode: ErrorName, { mechanism, isInterBroker }: SaslClient, supported: readonly string[]): string {
  if (isInterBroker)
    return 'this port does not accept brokers. Use the port of inter.broker.listener.name or of controller.listener.names in --peers and controller.quorum.voters';
  if (errorCode === 'ILLEGAL_SASL_STATE')
    return 'this port of the broker does not use SASL. Set security.protocol to PLAINTEXT, or to SSL if the port uses TLS';
  return `the broker does not support the SASL mechanism ${mechanism}, only ${supported.join(', ') || 'none'} (sasl.mechanism)`;
}
