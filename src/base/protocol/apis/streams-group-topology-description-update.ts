import { array, defineApi, errorCode, int8, int32, string, struct } from '../schema/index.ts';

const topologyDescriptionNode = {
  name: string('identifier'),
  nodeType: int8(),
  sourceTopics: array(string('topicName')),
  sinkTopic: string('topicName', { nullable: '0+', default: null }),
  stores: array(string('identifier')),
  successors: array(string('identifier')),
};

const topologyDescriptionSubtopology = { subtopologyId: string('identifier'), nodes: array(topologyDescriptionNode) };

const topologyDescriptionGlobalStore = { source: struct(topologyDescriptionNode), processor: struct(topologyDescriptionNode) };

const topologyDescription = {
  subtopologies: array(topologyDescriptionSubtopology),
  globalStores: array(topologyDescriptionGlobalStore),
};

/**
 * StreamsGroupTopologyDescriptionUpdate: stores the description of a streams application's topology, which StreamsGroupDescribe returns
 * (KIP-1331).
 */
export const streamsGroupTopologyDescriptionUpdate = defineApi({
  key: 93,
  name: 'StreamsGroupTopologyDescriptionUpdate',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    groupId: string('groupId'),
    memberId: string('memberId'),
    topologyEpoch: int32(),
    topologyDescription: struct(topologyDescription),
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', default: null }),
  },
});
