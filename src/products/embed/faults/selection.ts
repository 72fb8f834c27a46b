import { configResourceCodes } from '#metadata';

/** A request, a response, or an entry in one of their lists. */
export type Fields = Readonly<Record<string, unknown>>;
/** Returns the topic name for a topic id. */
export type NameOf = (topicId: string) => string | undefined;
/** The part of a request that a fault affects. Without any field, this is the whole request. */
export type Selection = { readonly [Level in 'group' | 'topic' | 'partition']?: string | number | undefined };

/** The request fields that list groups, topics and partitions. */
const listFields = {
  group: ['groups', 'groupIds', 'groupsNames', 'coordinatorKeys'],
  topic: ['topics', 'topicData', 'topicPartitions', 'topicNames', 'v3AndBelowTopics', 'resources'],
  partition: ['partitions', 'partitionData', 'partitionIndexes'],
};

/** Returns the names of the topics in a request. Topic ids are resolved to names if possible. */
export function topicsInRequest(request: unknown, nameOf: NameOf): string[] {
  const owners = [request as Fields, ...listIn(request as Fields, 'groups')];
  const items = owners.flatMap((owner) => listFields.topic.flatMap((field) => listIn(owner, field)));
  return [...new Set(items.map((item) => topicNameIn(item, nameOf)).filter((name) => name !== undefined))];
}

/** Splits a request into the selected part and the rest. A part is undefined if it is empty. */
export function splitRequest(request: Fields, selection: Selection, nameOf: NameOf): Record<'selected' | 'rest', Fields | undefined> {
  const split = (item: Fields, level: string, { group, topic, partition }: Selection): ReturnType<typeof splitRequest> => {
    // The keys of FindCoordinator are groups only if the key type is 0.
    if (level === 'group' && !request['keyType'] && groupIn(item) === group) group = undefined;
    if (level === 'topic' && item['resourceType'] === configResourceCodes.group && item['resourceName'] === group) group = undefined;
    if (level === 'topic' && topicNameIn(item, nameOf) === topic) topic = undefined;
    if (level === 'partition' && topic === undefined && partitionIn(item) === partition) partition = undefined;
    if ((group ?? topic ?? partition) === undefined) return { selected: item, rest: undefined };
    for (const [inner, fields] of Object.entries(listFields))
      for (const field of fields) {
        const parts = listIn(item, field).map((entry) => split(entry, inner, { group, topic, partition }));
        const [selected, rest] = [parts.flatMap((part) => part.selected ?? []), parts.flatMap((part) => part.rest ?? [])];
        if (selected.length > 0)
          return { selected: { ...item, [field]: selected }, rest: rest.length > 0 ? { ...item, [field]: rest } : undefined };
      }
    return { selected: undefined, rest: item };
  };
  return split(request, 'group', selection);
}

/** Returns an empty list if the field is missing or null. */
export function listIn(item: Fields, field: string): readonly Fields[] {
  return Array.isArray(item[field]) ? item[field] : [];
}

const groupIn = (item: Fields) => (typeof item === 'string' ? item : (item['groupId'] ?? item['key']));

/** Returns the partition index of an entry in a list of partitions. */
export function partitionIn(item: Fields): unknown {
  return typeof item === 'number' ? item : (item['partitionIndex'] ?? item['partition'] ?? item['index']);
}

/** Returns the topic name of an entry in a list of topics or resources. */
export function topicNameIn(item: unknown, nameOf: NameOf): string | undefined {
  if (typeof item === 'string') return item;
  const { name, topic, topicName, topicId, resourceType, resourceName } = item as Fields;
  if (resourceType !== undefined) return resourceType === configResourceCodes.topic ? String(resourceName) : undefined;
  const topLevel = name || topic || topicName;
  if (topLevel) return String(topLevel);
  return typeof topicId === 'string' ? nameOf(topicId) : undefined;
}
