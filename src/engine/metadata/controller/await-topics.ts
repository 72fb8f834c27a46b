import { awaitTopics as api } from '#protocol/extensions/await-topics.ts';
import { defineControllerApi } from './controller-api.ts';

/** AwaitTopics: changes nothing, and responds when every live broker has applied the last change to these topics. */
export const awaitTopicsApi = defineControllerApi({
  api,
  versions: '0',
  access: 'broker',
  sender: ({ brokerId }) => brokerId,
  decide: () => ({ records: [], response: { errorCode: 'NONE' as const } }),
  timeoutMs: ({ timeoutMs }) => timeoutMs,
  allBrokers: { names: ({ topicNames }) => topicNames, withError: (_response, error) => ({ errorCode: error.errorName }) },
});
