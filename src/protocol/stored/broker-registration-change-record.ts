import { array, defineMessage, int8, int32, int64, uuid } from '../schema/index.ts';

/** Changes the registration of a broker: whether it is fenced or shutting down, and its log directories. */
export const brokerRegistrationChangeRecord = defineMessage({
  name: 'BrokerRegistrationChangeRecord',
  apiKey: 17,
  versions: '0-3',
  flexible: '0+',
  fields: {
    brokerId: int32(),
    brokerEpoch: int64(),
    /** 1 fences the broker, -1 unfences it, 0 changes nothing. */
    fenced: int8({ tag: 0 }),
    /** 1 if the broker has started a controlled shutdown, 0 changes nothing. */
    inControlledShutdown: int8({ versions: '1+', tag: 1 }),
    /** New list of log directories; empty if unchanged. */
    logDirs: array(uuid(), { versions: '2+', tag: 2 }),
    cordonedLogDirs: array(uuid(), { versions: '3+', nullable: '3+', tag: 3, default: null }),
  },
});
