import type { InterceptedRequest } from '#broker';
import type { ShareFetchRequest } from '#protocol/apis/share-fetch.ts';
import type { ClientConnection } from '#transport';
import { getOrInsert } from '#util';

/** Tracks the partitions of each connection's share session, because a ShareFetch request lists only the changes. */
export class SharePartitions {
  readonly #sessions = new WeakMap<ClientConnection, { readonly topics: Map<string, Set<number>>; isListed: boolean }>();

  /**
   * Returns a ShareFetch request that lists all partitions of its session, once the session has met a fault. So a fault can select them,
   * and they return to the session after the fault. Other requests stay unchanged.
   */
  listAll(received: InterceptedRequest, hasFault: boolean): InterceptedRequest {
    if (received.api.name !== 'ShareFetch') return received;
    const sent = received.request as unknown as ShareFetchRequest;
    if (sent.shareSessionEpoch === 0) this.#sessions.set(received.connection, { topics: new Map(), isListed: false });
    const session = this.#sessions.get(received.connection);
    if (session === undefined) return received;
    const indexesOf = (topicId: string) => getOrInsert(session.topics, topicId, () => new Set());
    for (const { topicId, partitions } of sent.topics) for (const { partitionIndex } of partitions) indexesOf(topicId).add(partitionIndex);
    session.isListed ||= hasFault;
    const topics = [...session.topics].map(([topicId, indexes]) => {
      const listed = sent.topics.find((topic) => topic.topicId === topicId)?.partitions ?? [];
      const entryOf = (partitionIndex: number) =>
        listed.find((each) => each.partitionIndex === partitionIndex) ?? { partitionIndex, acknowledgementBatches: [] };
      return { topicId, partitions: [...indexes].map(entryOf) };
    });
    for (const { topicId, partitions } of sent.forgottenTopicsData) for (const index of partitions) indexesOf(topicId).delete(index);
    return session.isListed ? withRequest(received, { ...sent, topics }) : received;
  }
}

/** Replaces the body of a request. */
export function withRequest(received: InterceptedRequest, request: InterceptedRequest['request']): InterceptedRequest {
  return { ...received, request, serve: (changed = request) => received.serve(changed) };
}
