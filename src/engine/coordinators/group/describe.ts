import type { ClassicGroup } from './classic/classic-group.ts';
import { protocolMetadataOf } from './classic/member.ts';
import { stable } from './classic/states/stable.ts';

export interface ListedGroup {
  readonly groupId: string;
  readonly protocolType: string;
  readonly state: string;
  readonly type: 'classic' | 'consumer' | 'share' | 'streams';
}

export interface DescribedGroup {
  readonly groupState: string;
  readonly protocolType: string;
  /** Name of the group's assignment protocol. Empty unless the group is stable. */
  readonly protocolData: string;
  readonly members: readonly {
    readonly memberId: string;
    readonly groupInstanceId: string | null;
    readonly clientId: string;
    readonly clientHost: string;
    readonly memberMetadata: Buffer;
    readonly memberAssignment: Buffer;
  }[];
}

const emptyBuffer = Buffer.alloc(0);

/**
 * Builds the DescribeGroups response of a classic group. The response contains the members' metadata and assignments only if the group is
 * stable.
 */
export function describeClassicGroup(group: ClassicGroup): DescribedGroup {
  const isStable = group.state === stable;
  return {
    groupState: group.stateName,
    protocolType: group.protocolType ?? '',
    protocolData: isStable ? (group.protocolName ?? '') : '',
    members: [...group.members.values()].map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      memberMetadata: isStable ? protocolMetadataOf(member, group.protocolName) : emptyBuffer,
      memberAssignment: isStable ? member.assignment : emptyBuffer,
    })),
  };
}
