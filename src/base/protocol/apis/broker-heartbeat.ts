import { brokerHeartbeatRequestExtensions, brokerHeartbeatResponseExtensions } from '../extensions/tagged-fields.ts';
import { array, bool, defineApi, errorCode, int32, int64, type RequestOf, type ResponseInput, uuid } from '../schema/index.ts';

/**
 * BrokerHeartbeat: renews a broker's session with the controller. The response tells the broker whether it is fenced, and whether it may
 * shut down.
 */
export const brokerHeartbeat = defineApi({
  key: 63,
  name: 'BrokerHeartbeat',
  versions: '0-2',
  flexible: '0+',
  listeners: ['controller'],
  request: {
    brokerId: int32(),
    brokerEpoch: int64({ default: -1n }),
    /** Offset up to which the broker has applied the metadata log. */
    currentMetadataOffset: int64(),
    /** True if the controller should fence the broker, for example because the broker is still starting. */
    wantFence: bool(),
    /** True to request a controlled shutdown: the controller first elects other leaders for the partitions that this broker leads. */
    wantShutDown: bool(),
    offlineLogDirs: array(uuid(), { versions: '1+', tag: 0 }),
    cordonedLogDirs: array(uuid(), { versions: '2+', nullable: '2+', tag: 1, default: null }),
    ...brokerHeartbeatRequestExtensions,
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    /** True if the broker has applied enough of the metadata log to be unfenced. */
    isCaughtUp: bool({ default: false }),
    isFenced: bool({ default: true }),
    shouldShutDown: bool(),
    ...brokerHeartbeatResponseExtensions,
  },
});

export type BrokerHeartbeatRequest = RequestOf<typeof brokerHeartbeat>;
export type BrokerHeartbeatResponseInput = ResponseInput<typeof brokerHeartbeat>;
