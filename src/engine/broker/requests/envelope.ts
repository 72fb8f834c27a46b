import { KafkaError, ProtocolError, type ResponseInput } from '#protocol';
import { envelope } from '#protocol/apis/envelope.ts';
import { brokerIdOf } from '#transport';
import { readClientFromEnvelope } from './controller-requests.ts';
import type { Dispatcher } from './dispatcher.ts';
import { handler } from './handler.ts';
import { anyBroker } from './sender.ts';

/** Envelope: handles a client request that another broker has forwarded, using the client's permissions (KIP-590). */
export const handleEnvelope = handler(
  envelope,
  { versions: '0', access: 'broker', sender: anyBroker },
  async (request, { caller }, dispatcher: () => Dispatcher): Promise<ResponseInput<typeof envelope>> => {
    try {
      const client = readClientFromEnvelope(request);
      // If the forwarded request has the principal of a broker, use the principal of the broker that sent the Envelope. Otherwise, one
      // broker could pose as another, for example in a follower's Fetch request.
      const principal = brokerIdOf(client.principal) === undefined ? client.principal : caller.principal;
      return {
        responseData: await dispatcher().dispatchForwarded(request.requestData, { ...client, principal }),
        errorCode: 'NONE',
      };
    } catch (error) {
      if (error instanceof ProtocolError) throw new KafkaError('INVALID_REQUEST', error.message, { cause: error });
      throw error;
    }
  },
);
