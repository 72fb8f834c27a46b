import { listFirst } from '#text';

import { type MemberStatus, statusCodes } from '../status.ts';

/** Topics are missing or have wrong numbers of partitions, so a streams group cannot assign its tasks yet. */
export class TopicProblem extends Error {
  readonly status: MemberStatus;

  constructor(status: keyof typeof statusCodes, message: string) {
    super(message);
    this.status = { statusCode: statusCodes[status], statusDetail: message };
  }
}

const maxListedTopics = 3;

/** Formats a list of topic names for a message. Shows only the first names if the list is long. */
export function summarizeTopics(names: readonly string[]): string {
  return listFirst(names, maxListedTopics);
}
