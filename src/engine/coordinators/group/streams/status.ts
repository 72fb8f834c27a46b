/** Status codes in StreamsGroupHeartbeat responses, such as the reason why a member gets no tasks. */
export const statusCodes = {
  staleTopology: 0,
  missingSourceTopics: 1,
  incorrectlyPartitionedTopics: 2,
  missingInternalTopics: 3,
  shutdownApplication: 4,
  assignmentDelayed: 5,
} as const;

export interface MemberStatus {
  readonly statusCode: number;
  readonly statusDetail: string;
}
