import { brokerRegistrationRequestExtensions } from '../extensions/tagged-fields.ts';
import {
  array,
  bool,
  defineApi,
  errorCode,
  int16,
  int32,
  int64,
  type RequestOf,
  type ResponseInput,
  string,
  uint16,
  uuid,
} from '../schema/index.ts';

/** BrokerRegistration: registers a starting broker with the controller. The response assigns the broker epoch. */
export const brokerRegistration = defineApi({
  key: 62,
  name: 'BrokerRegistration',
  versions: '0-4',
  flexible: '0+',
  listeners: ['controller'],
  request: {
    brokerId: int32(),
    clusterId: string('identifier'),
    /**
     * Random id that the broker process generates when it starts. With this id, the controller distinguishes two cases: the same process
     * registers again, or a different process uses the same broker id.
     */
    incarnationId: uuid(),
    listeners: array({ name: string('identifier'), host: string('identifier'), port: uint16(), securityProtocol: int16() }),
    features: array({ name: string('identifier'), minSupportedVersion: int16(), maxSupportedVersion: int16() }),
    rack: string('identifier', { nullable: '0+' }),
    isMigratingZkBroker: bool({ versions: '1+', default: false }),
    logDirs: array(uuid(), { versions: '2+', ignorable: true }),
    /** The broker epoch of the previous run if the broker was shut down cleanly, otherwise -1 (KIP-966). */
    previousBrokerEpoch: int64({ versions: '3+', default: -1n, ignorable: true }),
    ...brokerRegistrationRequestExtensions,
  },
  response: { throttleTimeMs: int32(), errorCode: errorCode(), brokerEpoch: int64({ default: -1n }) },
});

export type BrokerRegistrationRequest = RequestOf<typeof brokerRegistration>;
export type BrokerRegistrationResponseInput = ResponseInput<typeof brokerRegistration>;
