import { array, defineApi, errorCode, int32, string } from '../schema/index.ts';

/** AwaitTopics: the controller responds when every live broker has applied the last change to these topics. Only brokers may send it. */
export const awaitTopics = defineApi({
  key: 10_001,
  name: 'AwaitTopics',
  versions: '0',
  flexible: '0+',
  listeners: ['controller'],
  request: {
    /** The broker that sends the request. */
    brokerId: int32(),
    topicNames: array(string('topicName')),
    timeoutMs: int32(),
  },
  response: {
    /** REQUEST_TIMED_OUT if some brokers have not applied the change in time. */
    errorCode: errorCode(),
  },
});
