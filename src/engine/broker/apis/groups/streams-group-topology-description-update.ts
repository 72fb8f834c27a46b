import { KafkaError } from '#protocol';
import { streamsGroupTopologyDescriptionUpdate } from '#protocol/apis/streams-group-topology-description-update.ts';
import { handler } from '../../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';
import { checkGroupProtocol } from './group-features.ts';

/**
 * StreamsGroupTopologyDescriptionUpdate: always fails, as in Apache Kafka without a topology description plugin (KIP-1331). Clients send
 * this request only if a heartbeat response asks for it.
 */
export const handleStreamsGroupTopologyDescriptionUpdate = handler(
  streamsGroupTopologyDescriptionUpdate,
  { versions: '0', access: 'per resource', afterCatchUp: true },
  ({ groupId }, { caller }, { configs, image }: GroupDependencies) => {
    checkGroupProtocol('streams', image(), configs);
    caller.authorize('read', { group: groupId });
    throw new KafkaError('UNSUPPORTED_VERSION', 'topology descriptions are not stored, because the broker has no plugin for them');
  },
);
