import { defineMessage, string } from '../schema/index.ts';

/** Key of the record with the topology of a streams group. */
export const streamsGroupTopologyKey = defineMessage({
  name: 'StreamsGroupTopologyKey',
  apiKey: 23,
  versions: '0',
  flexible: 'none',
  fields: { groupId: string() },
});
